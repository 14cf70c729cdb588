#include "base/runtime/busy_polling.h"

#include <algorithm>
#include <utility>

namespace gfs {

namespace {

// After a wait of this length, the earlier waits do not predict the next one.
constexpr Duration kIdleWait = 5ms;

// The kernel's time slices are about this long or longer. The handling of a small message takes much less.
constexpr Duration kSlowPoll = 1ms;

// Less polling than this between two slow polls shows that the cores are still busy.
constexpr Duration kUndisturbedPolling = 10ms;

constexpr Duration kPollingPauseMin = 5ms;
constexpr Duration kPollingPauseMax = 2s;

constexpr std::uint64_t kSmallReadMax = 32 << 10;

thread_local bool has_small_read = false;

}  // namespace

void announce_read(std::uint64_t size) { has_small_read = has_small_read || size <= kSmallReadMax; }

bool take_small_read() { return std::exchange(has_small_read, false); }

bool BusyPolling::should_poll(Instant now) const {
  return waits_left_ > 0 && now >= paused_until_ && 2 * short_waits_.count() >= short_waits_.size();
}

void BusyPolling::note_wait(Duration waited) {
  waits_left_ = std::max(waits_left_ - 1, 0);
  if (waited >= kIdleWait) short_waits_.reset();
  short_waits_ <<= 1;
  short_waits_[0] = waited <= kWindow;
}

void BusyPolling::note_poll(Instant begun, Instant ended) {
  if (ended - begun < kSlowPoll) {
    polled_ += ended - begun;
    return;
  }
  pause_ =
      polled_ < kUndisturbedPolling ? std::clamp(2 * pause_, kPollingPauseMin, kPollingPauseMax) : kPollingPauseMin;
  paused_until_ = ended + pause_;
  polled_ = {};
}

}  // namespace gfs
