// FreeSpace: the thresholds for the free space of a disk, shared by masters and chunkservers.
//
//   free space           or, on a small disk, free space in chunks
//   below 10 %           4    the oldest replicas in quarantine are deleted early
//   below  8 %           3    the oldest items in the trash are deleted early, too
//   below  5 %           2    nearly full: an operator should know, and background copies stop
//                        1    full: no new chunk fits
//
// Deleted data is purged before the warning threshold is reached, so normal turnover raises no alarm. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

namespace gfs {

struct FreeSpace {
  std::uint64_t capacity = 0;  // 0: not known
  std::uint64_t free = 0;
  std::uint64_t chunk = 64ull << 20;  // the size of a whole chunk

  bool full() const { return capacity > 0 && free < chunk; }
  bool nearly_full() const { return free < reserve(); }
  // The free space that background work leaves to writers.
  std::uint64_t reserve() const { return threshold(5, 2); }
  // The number of bytes to purge in order to get back to the threshold.
  std::uint64_t due_from_quarantine() const { return shortfall(10, 4); }
  std::uint64_t due_from_trash() const { return shortfall(8, 3); }
  // The same disk with less free space.
  FreeSpace less(std::uint64_t bytes) const { return {capacity, free - std::min(free, bytes), chunk}; }

 private:
  std::uint64_t threshold(std::uint64_t percent, std::uint64_t chunks) const {
    return capacity == 0 ? 0 : std::max(capacity / 100 * percent, chunks * chunk);
  }
  std::uint64_t shortfall(std::uint64_t percent, std::uint64_t chunks) const {
    const std::uint64_t least = threshold(percent, chunks);
    return least - std::min(least, free);
  }
};

}  // namespace gfs
