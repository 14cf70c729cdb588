#include "client_cli/transfer/packed_reads.h"

#include "client_cli/client/filesystem_parts.h"
#include "client_cli/transfer/jobs.h"

namespace gfs::transfer {

Task<PackedFiles> read_packed(client::Filesystem& filesystem, std::vector<std::string> paths) {
  client::Context& context = filesystem.parts().context;
  PackedFiles found;
  if (paths.size() < 2 || context.master.on_shadow()) co_return found;
  bus::LocatePacked ask{paths};
  const Instant soon = std::min(context.deadline(), context.executor.now() + context.settings.call_deadline);
  Result<bus::LocatePacked::Reply> located =
      co_await context.master
          .ask(std::move(ask), "locating small files", soon, client::MasterClient::AnswerFrom::master)
          .outcome();
  if (!located) co_return found;
  std::size_t failures = 0;
  const auto read_range = [&](std::size_t number) -> Task<> {
    auto& [layout, files] = located->ranges[number];
    if (files.empty() || failures >= kInFlight) co_return;
    client::ChunkAt at{files.front().info.inode, 0, "a pack"};
    const Bytes bytes = co_await context.meter.measure(
        client::Meter::Op::read, filesystem.parts().reader.read_once(std::move(at), layout, 0, layout.length));
    if (bytes.empty()) ++failures;
    for (auto& [path, offset, info] : files) {
      if (path >= paths.size() || offset >= bytes.size() || info.size > bytes.size() - offset) continue;
      info.path = paths[path];
      found[paths[path]] = {info, bytes.slice(offset, info.size)};
    }
  };
  co_await for_each(located->ranges.size(), kInFlight, read_range);
  co_return found;
}

}  // namespace gfs::transfer
