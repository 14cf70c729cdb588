// BackgroundPace: limits how fast copies for repair and balance run while clients are waiting.
//
//   no clients are served   as fast as the master allows
//   clients are served      all copies together at `yield_rate`, so that they always progress; until kMoment after each
//                           read or mutation. If there are few clients, copies run at full speed between requests
//
// A fixed rate can still fill a slow link or disk. So copies keep only kDelay's worth of bytes in flight (copy_window.h),
// and while clients are served, a step that takes longer than that is followed by a pause.
//
// The server that receives a copy decides, because it writes and syncs the blocks. A chunk with only one good replica
// left is copied without `yield_rate` and without pauses.
//
// Owned by ChunkServer; lives on its loop. Pure: `now` is an argument.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"

namespace gfs::chunkserver {

class BackgroundPace {
 public:
  static constexpr Duration kMoment = 250ms, kDelay = 30ms, kPauseMax = 1s;

  explicit BackgroundPace(std::uint64_t yield_rate) : yield_rate_(yield_rate) {}

  void note_client(Instant now) { served_until_ = now + kMoment; }
  bool serves_clients(Instant now) const { return now < served_until_; }

  std::uint64_t yield_rate() const { return yield_rate_; }  // bytes a second; 0: no copy yields

  // How long background work should pause after a step that has kept a link or disk busy for `took`.
  Duration pause_after(Duration took, Instant now) const {
    return yield_rate_ > 0 && serves_clients(now) ? std::clamp(took - kDelay, Duration::zero(), kPauseMax)
                                                  : Duration::zero();
  }

  // When this many bytes may be moved. Each call's turn begins after the previous one's.
  Instant take(std::uint64_t bytes, Instant now) {
    if (yield_rate_ == 0) return now;
    const Instant turn = std::max(now, next_);
    next_ = turn + std::chrono::nanoseconds(bytes * 1'000'000'000 / yield_rate_);
    return turn;
  }

 private:
  const std::uint64_t yield_rate_;
  Instant served_until_{};
  Instant next_{};
};

}  // namespace gfs::chunkserver
