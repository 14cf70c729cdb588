// SkippedRanges: the bytes of a chunk that a recent write beyond its end has left out.
//
// Concurrent writes may arrive in any order, so the zeros in such a range may only be the place of a write that is still
// in flight. Followers wait there. A range counts as a real hole once no write can be in flight for it any longer.
//
// Pure, and only in memory.
#pragma once

#include <vector>

#include "base/time.h"

namespace gfs::chunkserver {

class SkippedRanges {
 public:
  static constexpr Duration kKept = 30s;  // the deadline of a client's write

  // Notes a committed write. `length`: that of the chunk before it.
  void note_write(std::uint64_t offset, std::uint64_t size, std::uint64_t length, Instant now);
  // Returns how many bytes at the end of [offset, end) are in or after a skipped range.
  std::uint64_t unsettled(std::uint64_t offset, std::uint64_t end, Instant now) const;

 private:
  struct Range {
    std::uint64_t begin = 0, end = 0;
    Instant until;
  };
  static constexpr std::size_t kRangesMax = 64;  // further ranges are merged into the last one

  std::vector<Range> ranges_;
};

}  // namespace gfs::chunkserver
