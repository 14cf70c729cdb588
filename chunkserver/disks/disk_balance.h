// Decides whether a chunk should move between two disks of a server in the background.
//
// * The target must still have at least as many free bytes as the source afterwards. So the moves come to an end, no
//   chunk moves back, and they agree with the placement of new chunks.
// * The target must stay above every threshold of free_space.h.
// * The source must be below the first threshold, or stay fuller than the target by kBalanceGapPercent of a disk. So a
//   small disk keeps its share beside a large one.
//
// Pure.
#pragma once

#include <cstdint>

#include "base/disk/free_space.h"

namespace gfs::chunkserver {

inline constexpr double kBalanceGapPercent = 10;

struct DiskPair {
  FreeSpace source;  // its quarantine counts as free
  FreeSpace target;
};

inline bool improves_balance(const DiskPair& disks, std::uint64_t bytes) {
  if (disks.source.capacity == 0 || disks.target.capacity == 0) return false;
  const FreeSpace target = disks.target.less(bytes);
  const std::uint64_t source_free = disks.source.free + bytes;
  if (target.free < source_free || target.due_from_quarantine() > 0) return false;
  const auto percent = [](std::uint64_t part, std::uint64_t all) {
    return 100 * static_cast<double>(part) / static_cast<double>(all);
  };
  return disks.source.due_from_quarantine() > 0 ||
         percent(target.free, target.capacity) - percent(source_free, disks.source.capacity) >= kBalanceGapPercent;
}

}  // namespace gfs::chunkserver
