// How often a running daemon verifies its own files, apart from chunks.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"

namespace gfs {

inline constexpr Duration kScrubIntervalMin = 30s;

// Returns the pause after reading this many bytes, so that the average is at most 16 KiB/s.
inline Duration scrub_interval(std::uint64_t bytes) {
  return std::max<Duration>(kScrubIntervalMin, std::chrono::seconds(bytes >> 14));
}

}  // namespace gfs
