// DiskWatch: detects that the master's disk is nearly full. With a full disk, changes are rejected (log_reserve.h).
//
// Owned by Replica; lives on its loop.
#pragma once

#include <cstdint>

#include "base/disk/disk.h"
#include "base/runtime/executor.h"
#include "base/runtime/task.h"

namespace gfs::master {

class DiskWatch {
 public:
  static constexpr Duration kEvery = 10s;
  static constexpr std::uint64_t kFullBelow = 1 << 20;

  // `needed`: bytes that the master will need soon.
  DiskWatch(Executor& executor, Disk& disk, std::uint64_t needed) : executor_(executor), disk_(disk), needed_(needed) {}

  // Measures the free space until it is cancelled.
  Task<> run() {
    while (true) {
      Result<Disk::Space> space = co_await disk_.space().outcome();
      // Hysteresis keeps the result from changing with each write.
      if (space) nearly_full_ = space->available < needed_ + (nearly_full_ ? needed_ / 4 : 0);
      if (space) full_ = space->available < kFullBelow;
      co_await executor_.sleep(kEvery);
    }
  }

  bool nearly_full() const { return nearly_full_; }
  // The log may still have some preallocated space, but cannot grow.
  bool full() const { return full_; }

 private:
  Executor& executor_;
  Disk& disk_;
  const std::uint64_t needed_;
  bool nearly_full_ = false, full_ = false;
};

}  // namespace gfs::master
