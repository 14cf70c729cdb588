#include "tests/sim/mount/users/rotated_log.h"

#include <cerrno>

namespace gfs::sim::mounts {

namespace {

constexpr std::uint64_t kRecordMax = 3 * kPageSize;

}  // namespace

Task<> RotatedLog::round(MountProcess& process) {
  const OpenFile file = co_await process.calls.open(kPath, Access::read);
  for (std::uint64_t reads = random_.between(1, 30); reads > 0; --reads) {
    const std::uint64_t offset = random_.below(kRecordMax);
    const Result<std::string> bytes = co_await file->read(offset, random_.between(1, kRecordMax)).outcome();
    if (!bytes && errno_of(bytes.error()) != ESTALE) co_await fail(bytes.error());
    if (bytes && bytes->contains('\0'))
      scene_.found("reads", fmt::format("{} reads a zero at byte {}", process.host, offset + bytes->find('\0')));
    co_await process.node.sleep(random_.jitter(50ms));
  }
  co_await file->close();
}

Task<> RotatedLog::client_round() {
  if (random_.chance(0.5)) (void)co_await scene_.client().truncate(in_cluster(kPath), 0);
  const std::shared_ptr<client::Appender> appender = co_await scene_.client().open_appender(in_cluster(kPath));
  (void)co_await appender->append(Bytes::of(std::string(random_.between(1, kRecordMax), 'x')));
  co_await appender->close();
}

}  // namespace gfs::sim::mounts
