// DiskStrain: tells a disk that is failing slowly from one that is merely busy.
//
// Latency alone cannot, because a queue makes any disk slow. So each operation has an allowance: the time that the slowest
// healthy disk, an SD card, needs for it. A busy disk is busy for at most the sum of the allowances.
//
//   impaired   in three periods in a row, it was busy for longer than that, and operations took kSlowOperation or more
//   stalled    the oldest operation has been at the head of the queue for kStalled beyond the allowances
//   hung       the same for kHung
//
// Pure: time is an argument. Owned by DiskHealth.
#pragma once

#include <cstdint>
#include <map>

#include "base/time.h"

namespace gfs::chunkserver {

class DiskStrain {
 public:
  static constexpr Duration kSlowOperation = 750ms, kPeriod = 5s, kStalled = 5s, kHung = 1min;

  struct Work {
    std::uint64_t bytes = 0;  // that it moves to or from the device
    bool syncs = false;
  };
  // Returns the number to pass to end().
  std::uint64_t begin(Work work, Instant now);
  void end(std::uint64_t operation, Instant now);

  bool stalled(Instant now) const;
  bool hung(Instant now) const { return silence(now) >= kHung && stalled(now); }
  bool impaired(Instant now) const { return impaired_ || stalled(now); }
  // For how long the oldest operation has been at the head of the queue.
  Duration silence(Instant now) const { return running_.empty() ? Duration::zero() : now - head_since_; }
  // The mean time of the recent operations, weighted by their time; at least the silence.
  Duration latency(Instant now) const;

 private:
  struct Running {
    Instant begun;
    Work work;
  };
  struct Period {
    Instant begun{};
    Duration busy{}, allowed{};
    double seconds = 0, squares = 0;  // sums over its operations
    bool conclusive = false;          // an operation has certainly reached the device

    Duration latency() const;
  };

  Duration allowed_for_running() const;
  void end_period(Instant now);

  std::map<std::uint64_t, Running> running_;
  std::uint64_t last_operation_ = 0;
  Instant head_since_{}, busy_since_{};
  Period period_;
  Duration latency_{};  // of the last period
  int contrary_ = 0;    // periods in a row that contradict `impaired_`
  bool impaired_ = false;
};

}  // namespace gfs::chunkserver
