#include "client_cli/client/block_sums.h"

#include <algorithm>
#include <utility>

#include "bus/messages/client/chunkserver.h"
#include "client_cli/client/io/open_file.h"

namespace gfs::client {

namespace {

Task<BlockSums> sums_at(Context& context, bus::Member member, bus::ChunkLayout layout, bool hashes) {
  bus::InspectChunk ask{layout.handle, hashes};
  bus::CallOptions options;
  options.deadline = hashes ? context.settings.deadline : context.settings.call_deadline;
  options.ticket = layout.ticket;
  bus::Peer to = bus::Peer::at(member.control);
  bus::InspectChunk::Reply held = co_await context.endpoint.call(std::move(to), std::move(ask), std::move(options));
  // A replica with a newer version may belong to a snapshot's source by now, and hold later writes to that file.
  if (held.version < layout.readable() || held.version > layout.version)
    co_await fail(Code::stale_version, "the replica has version {}, not {}", held.version, layout.version);
  if (held.suspect || held.damaged || held.distrusted || !held.bad.empty())
    co_await fail(Code::suspect, "the replica is damaged or in doubt");
  if (hashes && held.hashes.size() != held.checksums.size())
    co_await fail(Code::unavailable, "the chunk changed while it was being read");
  co_return BlockSums{held.length, held.sealed, false, std::move(held.checksums), std::move(held.hashes)};
}

}  // namespace

Task<BlockSums> block_sums(File& file, std::uint32_t index, bool hashes) {
  Context& context = static_cast<OpenFile&>(file).context();
  const std::string what = fmt::format("checksums of chunk {} of {}", index, file.info().path);
  const Instant deadline = context.deadline();
  Attempts attempts(what);
  Backoff backoff;
  while (true) {
    bus::LocateForRead ask{file.info().inode, index, 1, true};
    const bus::LocateForRead::Reply page =
        co_await context.master.ask(ask, what, deadline, MasterClient::AnswerFrom::master);
    const auto layout = std::ranges::find(page.layout, index, &bus::ChunkLayout::index);
    if (layout == page.layout.end()) co_return BlockSums{};
    if (layout->packed) co_return BlockSums{.length = layout->length, .packed = true};
    Error last{Code::unavailable, "the chunk has no replica at the moment", {}};
    for (const bus::Member& member : context.replicas.order(*layout, context.executor.now())) {
      Result<BlockSums> sums = co_await sums_at(context, member, *layout, hashes).outcome();
      if (sums) co_return std::move(sums);
      last = std::move(sums).error();
      attempts.failed(server_text(member), last);
    }
    const Duration pause = backoff.next(context.random);
    if (!read_may_recover(last.code) || context.executor.now() + pause >= deadline)
      co_await fail(attempts.give_up(last));
    co_await context.executor.sleep(pause);
  }
}

}  // namespace gfs::client
