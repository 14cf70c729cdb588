// WrittenRanges: checksums of the bytes that were written to one chunk since its last sync.
//
// If all replicas lose power before a sync, the chunk continues in a new version without the bytes that had not reached
// a disk, and a sync of that version succeeds. The writer finds out by reading these ranges back.
//
// Adjacent ranges are merged, so a sequential writer has a single range. A range that is written twice is forgotten,
// because the order of concurrent writes is unknown. Pure.
#pragma once

#include <cstdint>
#include <map>

#include "client_cli/client/cluster/layout_cache.h"

namespace gfs::client {

class WrittenRanges {
 public:
  struct Range {
    std::uint64_t size = 0;
    std::uint32_t crc = 0;
    bool known = true;  // false: parts of it were overwritten
  };

  // Records a write that this version of the chunk has acknowledged.
  void note(ChunkVersion version, std::uint64_t offset, Range range);
  // Whether a sync of this version covers all writes. If not, they must be read back.
  bool all_in(ChunkVersion version) const { return ranges_.empty() || oldest_ >= version; }
  const std::map<std::uint64_t, Range>& ranges() const { return ranges_; }

  // Whether every write has a checksum here.
  bool complete() const { return complete_; }
  bool contains(std::uint64_t offset) const;
  static Range concatenated(const Range& first, const Range& second);

 private:
  bool complete_ = true;
  ChunkVersion oldest_;
  std::map<std::uint64_t, Range> ranges_;  // by offset
};

}  // namespace gfs::client
