#include "tests/sim/matrix/ledger_reader.h"

#include <fmt/format.h>

#include "client_cli/client/filesystem_parts.h"
#include "tests/sim/site/users.h"

namespace gfs::sim::matrix {

Task<> LedgerReader::read_replicas() {
  std::vector<Task<>> reads;
  for (const auto& [path, contents] : ledger_) reads.push_back(read_replicas_of(path));
  for (Result<>& read : co_await all_of(std::move(reads))) co_await std::move(read);
}

Task<> LedgerReader::read_replicas_of(std::string path) {
  const std::size_t oldest = ledger_.at(path).acknowledged - 1;
  const bus::ChunkLayout layout = co_await locate(path);
  std::vector<Task<>> reads;
  for (const bus::Member& member : layout.members) reads.push_back(read_replica(path, oldest, layout, member.control));
  for (Result<>& read : co_await all_of(std::move(reads))) co_await std::move(read);
  if (layout.members.size() < site_.machines().size())
    co_await fail(Code::unavailable, "{} (chunk {}) has {} replicas", path, layout.handle, layout.members.size());
}

Task<> LedgerReader::read_files() {
  for (const auto& [path, contents] : ledger_) {
    const Bytes bytes = co_await read_whole_file(filesystem_, path);
    if (bytes.view() != contents.versions.back())
      co_await report(fmt::format("a client reads {} wrong bytes from {}", bytes.size(), path));
  }
}

Task<bus::ChunkLayout> LedgerReader::locate(std::string path) {
  Result<client::FileInfo> found = co_await filesystem_.stat_at_master(path).outcome();
  if (!found && found.error().code == Code::not_found) co_await report(path + " was acknowledged, but is missing");
  const client::FileInfo info = co_await std::move(found);
  client::Context& context = filesystem_.parts().context;
  const bus::LocateForRead ask{.inode = info.inode, .packs = true};
  const bus::LocateForRead::Reply located =
      co_await context.master.ask(ask, "locate " + path, context.deadline(), client::MasterClient::AnswerFrom::master);
  if (located.layout.size() != 1) co_await report(fmt::format("{} has {} chunks", path, located.layout.size()));
  co_return located.layout.front();
}

Task<> LedgerReader::read_replica(std::string path, std::size_t oldest, bus::ChunkLayout layout, bus::Address server) {
  const std::vector<std::string>& versions = ledger_.at(path).versions;
  const std::size_t size = versions[oldest].size();
  const bus::ReadChunk ask{layout.handle, layout.readable(), layout.offset, size, false, layout.packed, layout.synced};
  bus::CallOptions options{100ms};
  options.ticket = layout.ticket;
  const bus::Peer peer = bus::Peer::at(server);
  const auto reply = co_await filesystem_.parts().context.endpoint.call(peer, ask, options).outcome();
  const std::string replica = fmt::format("{} (chunk {}) on {}", path, layout.handle, server);
  if (!reply) co_await fail(reply.error().code, "{}: {}", replica, reply.error().message);
  for (std::size_t i = oldest; i < versions.size(); ++i) {
    if (reply->payload.size() == size && versions[i].starts_with(reply->payload.view())) co_return;
  }
  co_await report(fmt::format("{} has the wrong content ({} bytes of {}{})", replica, reply->payload.size(), size,
                              reply->in_doubt ? ", in doubt" : ""));
}

Result<> LedgerReader::report(const std::string& what) {
  site_.found("durability", what);
  return fail(Code::corrupt, "{}", what);
}

}  // namespace gfs::sim::matrix
