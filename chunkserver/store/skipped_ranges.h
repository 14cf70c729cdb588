// SkippedRanges: the bytes of a chunk that a recent write beyond its end has left out.
//
// Concurrent writes may arrive in any order, so the zeros in such a range may only be the place of a write that is still
// in flight. Followers wait there. A range counts as a real hole once no write can be in flight for it any longer.
//
// Pure, and only in memory. After a restart or a resync, any zeros therefore count as skipped for that long.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "base/time.h"

namespace gfs::chunkserver {

class SkippedRanges {
 public:
  static constexpr Duration kKept = 30s;  // the deadline of a client's write

  // Notes a committed write. `length`: that of the chunk before it.
  void note_write(std::uint64_t offset, std::uint64_t size, std::uint64_t length, Instant now);
  // The chunk has bytes whose writes were not noted. They ended before `before`, or before the store was opened.
  void note_unknown_writes(Instant before = {}) { unknown_before_ = before; }
  // Returns how many of the last `bytes`, which begin at `offset`, are in or after a skipped range.
  std::uint64_t unsettled(std::uint64_t offset, std::string_view bytes, Instant store_opened, Instant now) const;

 private:
  struct Range {
    std::uint64_t begin = 0, end = 0;
    Instant until;
  };
  static constexpr std::size_t kRangesMax = 64;  // further ranges are merged into the last one

  std::vector<Range> ranges_;
  std::optional<Instant> unknown_before_;
};

}  // namespace gfs::chunkserver
