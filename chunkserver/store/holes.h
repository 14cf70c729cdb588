// Holes: the blocks of a chunk that a write beyond its end has skipped, and that nothing has been written to since.
//
// A write into a hole destroys nothing, so the journal need not carry its bytes: if it is torn, the zeros are written
// back. This knowledge is only in memory. Forgetting a hole is always safe, because it is then overwritten like data.
//
// Pure.
#pragma once

#include <vector>

#include "chunkserver/journal/journal_record.h"

namespace gfs::chunkserver {

// Whether the intent is of a write into a hole. Any other write whose bytes are not in the journal ends the chunk.
inline bool fills_hole(const IntentRecord& intent) {
  return intent.what == MutationKind::write && !intent.carries_bytes && intent.offset + intent.size < intent.length;
}

class Holes {
 public:
  // Notes a committed write. `length`: that of the chunk before it.
  void note_write(std::uint64_t offset, std::uint64_t size, Lsn lsn, std::uint64_t length);
  // Whether the range consists of whole blocks in holes.
  bool contain(std::uint64_t offset, std::uint64_t size) const;
  // The blocks in holes that the range touches.
  std::vector<std::uint32_t> blocks_in(std::uint64_t offset, std::uint64_t size) const;
  // The last write that has left a hole.
  Lsn newest() const { return newest_; }

 private:
  std::vector<bool> blocks_;
  Lsn newest_ = 0;
};

}  // namespace gfs::chunkserver
