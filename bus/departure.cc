#include "bus/departure.h"

namespace gfs::bus {

namespace {

constexpr Duration kDeparturePoll = 50ms;
constexpr std::uint64_t kProgress = 1024;  // the minimum number of bytes that counts as progress

}  // namespace

Task<bool> Departure::wait(Departure self, Executor* executor, Duration patience) {
  Bus::Traffic now = self.bus_->traffic(self.to_);
  if (!self.still_queued(now)) co_return false;
  std::uint64_t left = now.left;
  Instant moved = executor->now();
  while (self.still_queued(now)) {
    if (executor->now() - moved >= patience) co_return false;
    co_await executor->sleep(kDeparturePoll);
    now = self.bus_->traffic(self.to_);
    if (now.left < left + kProgress) continue;
    left = now.left;
    moved = executor->now();
  }
  co_return now.link == self.at_start_.link;
}

}  // namespace gfs::bus
