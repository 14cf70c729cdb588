#include "client_cli/mount/files/open_report.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <vector>

namespace gfs::mount {

namespace {

constexpr Duration kOpenFilesTick = 1s;
constexpr Duration kRenewOpenFiles = std::chrono::milliseconds(bus::MountLook::kOpenMs * 2 / 5);

Task<> send_open_files(Services* services, std::vector<InodeId> files, std::uint32_t wants) {
  for (std::span<const InodeId> rest(files); !rest.empty();) {
    const std::span<const InodeId> some = rest.first(std::min(rest.size(), bus::MountLook::kOpenMax));
    rest = rest.subspan(some.size());
    bus::MountLook ask{.inode = services->nodes.root(), .wants = wants, .open = {some.begin(), some.end()}};
    (void)co_await services->connection.ask(std::move(ask)).outcome();  // fails only if the root or the key is gone
  }
}

// Opening a file protects it for a few seconds, so only files that are open at two ticks in a row are reported.
Task<> report_lasting(Services* services, const OpenFiles* files, bool written) {
  Executor& executor = services->connection.executor();
  std::vector<InodeId> before, reported;  // sorted
  for (Instant renew_at{};;) {
    co_await executor.sleep(kOpenFilesTick);
    std::vector<InodeId> open, lasting, unreported;
    files->each([&open, written](OpenFiles::Shared& shared) {
      if (shared.handles > 0 && written == (shared.writers > 0 && !shared.file.claim().is_kept()))
        open.push_back(shared.file.view().inode());
    });
    if (executor.now() >= renew_at) {
      reported.clear();
      renew_at = executor.now() + kRenewOpenFiles;
    }
    std::ranges::set_intersection(open, before, std::back_inserter(lasting));
    std::ranges::set_difference(lasting, reported, std::back_inserter(unreported));
    before = std::move(open);
    reported = std::move(lasting);
    co_await send_open_files(services, std::move(unreported), written ? bus::MountLook::kOpenToWrite : 0);
  }
}

}  // namespace

Task<> report_open_files(Services* services, const OpenFiles* files) {
  TaskGroup writers;
  writers.spawn(report_lasting(services, files, true));
  co_await report_lasting(services, files, false);
}

}  // namespace gfs::mount
