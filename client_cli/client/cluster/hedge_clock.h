// HedgeClock: when a read without an answer goes to a second replica as well.
//
// That is after the 95th percentile of the latest reads' times (Dean, Barroso: The Tail at Scale, 2013), and for at
// most one read in ten and one byte in twenty: where everything is slow, twice the work would not help. A client starts with
// enough for one window of reads, which may all have gone to a dead server.
//
// Pure. One thread.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/time.h"

namespace gfs::client {

class HedgeClock {
 public:
  static constexpr std::size_t kRemembered = 128, kEnough = 16;
  static constexpr Duration kAtFirst = 100ms, kLeast = 2ms, kMost = 1s;
  static constexpr double kShare = 0.1, kSavedMost = 10;
  static constexpr std::uint64_t kBytesPerHedged = 20, kBytesSavedMost = 5 << 20;

  // A read was answered after this time.
  void note(Duration took, std::uint64_t size = 0) {
    saved_bytes_ = std::min(kBytesSavedMost, saved_bytes_ + size / kBytesPerHedged);
    times_[next_++ % kRemembered] = took;
    saved_ = std::min(kSavedMost, saved_ + kShare);
    if (next_ % kEnough != 0) return;
    std::vector<Duration> sorted(times_.begin(),
                                 times_.begin() + static_cast<std::ptrdiff_t>(std::min(next_, kRemembered)));
    const auto at = sorted.begin() + static_cast<std::ptrdiff_t>(sorted.size() * 95 / 100);
    std::nth_element(sorted.begin(), at, sorted.end());
    after_ = std::clamp(*at, kLeast, kMost);
  }
  Duration after() const { return after_; }
  bool allows(std::uint64_t size) const { return saved_ >= 1 && saved_bytes_ >= size; }
  // Uses up one hedged read of the budget; false: the budget is empty.
  bool take(std::uint64_t size = 0) {
    if (!allows(size)) return false;
    saved_bytes_ -= size;
    saved_ -= 1;
    return true;
  }

 private:
  std::array<Duration, kRemembered> times_{};
  std::size_t next_ = 0;
  Duration after_ = kAtFirst;
  double saved_ = kSavedMost;
  std::uint64_t saved_bytes_ = kBytesSavedMost;
};

}  // namespace gfs::client
