#include "client_cli/cli/commands/backup/operator_calls.h"

#include "base/encoding/crc32c.h"
#include "client_cli/client/cluster/fragments.h"
#include "client_cli/client/filesystem_parts.h"

namespace gfs::cli {

namespace {

constexpr auto kAtMaster = client::MasterClient::AnswerFrom::master;

}  // namespace

Task<bus::BeginBackup::Reply> begin_backup(Filesystem& filesystem, std::uint64_t backup) {
  client::Context& context = filesystem.parts().context;
  bus::BeginBackup ask{backup};
  co_return co_await context.master.ask(std::move(ask), "make a backup", context.deadline(), kAtMaster);
}

Task<Bytes> read_backup(Filesystem& filesystem, std::uint64_t backup, std::uint64_t offset) {
  client::Context& context = filesystem.parts().context;
  const Instant deadline = context.deadline();
  while (true) {
    bus::ReadBackup ask{backup, offset};
    bus::ReadBackup::Reply piece = co_await context.master.ask(std::move(ask), "read the backup", deadline, kAtMaster);
    if (crc32c(piece.payload.view()) == piece.crc) co_return std::move(piece.payload);
    if (context.executor.now() >= deadline)
      co_await fail(Code::corrupt, "the backup's bytes from {} on do not match their checksum", offset);
  }
}

Task<bus::ListOrphans::Reply> list_orphans(Filesystem& filesystem, ServerId server, ChunkHandle after) {
  client::Context& context = filesystem.parts().context;
  bus::ListOrphans ask{server, after};
  co_return co_await context.master.ask(std::move(ask), "list chunks without a file", context.deadline(), kAtMaster);
}

Task<bus::DropOrphans::Reply> drop_orphans(Filesystem& filesystem, bus::DropOrphans ask) {
  client::Context& context = filesystem.parts().context;
  co_return co_await context.master.ask(std::move(ask), "drop chunks without a file", context.deadline(), kAtMaster);
}

Task<Bytes> read_orphan(Filesystem& filesystem, bus::Address server, ChunkHandle handle, std::uint64_t offset) {
  bus::ReadOrphan ask{handle, offset, client::kFragmentMax};
  std::string what = fmt::format("read chunk {}", handle);
  bus::ReadOrphan::Reply piece =
      co_await filesystem.parts().ask_server(std::move(server), std::move(ask), std::move(what));
  co_await client::verify_pieces(offset, piece.payload, piece.crcs);
  co_return std::move(piece.payload);
}

Task<bus::PromoteShadow::Reply> promote_shadow(Filesystem& filesystem, bus::Address shadow, bool master_is_off) {
  client::Context& context = filesystem.parts().context;
  bus::Endpoint& endpoint = context.endpoint;
  bus::CallOptions options;
  bus::Hello hello{"gfs-cli " GFS_VERSION};
  const bus::Hello::Reply greeting = co_await endpoint.call(bus::Peer::at(shadow), std::move(hello), options);
  endpoint.set_cluster(greeting.cluster);
  bus::PromoteShadow ask{master_is_off};
  options.deadline = context.settings.deadline;
  const bus::PromoteShadow::Reply promoted = co_await endpoint.call(bus::Peer::at(shadow), std::move(ask), options);
  for (const Instant end = context.deadline();;) {
    options.deadline = context.settings.call_deadline;
    bus::ListMasters question;  // only a master serves this request
    const Result<bus::ListMasters::Reply> masters =
        co_await endpoint.call(bus::Peer::at(shadow), std::move(question), options).outcome();
    if (masters) co_return promoted;
    if (context.executor.now() >= end)
      co_await fail(Code::unavailable, "{} is the master now, but does not serve yet: {}", shadow,
                    masters.error().message);
    co_await context.executor.sleep(100ms);
  }
}

}  // namespace gfs::cli
