// Holes: the blocks of a chunk that a write beyond its end has skipped, and that nothing has been written to since.
//
// A write into a hole destroys nothing, so the journal need not carry its bytes: if a crash tears it, recovery writes the
// zeros back. This knowledge is only in memory. Forgetting a hole is always safe, because it is then overwritten like data.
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
  // Notes a mutation when it takes its place in the order. `length`: that of the chunk before it.
  void note(const IntentRecord& intent, Lsn lsn, std::uint64_t length);
  // Whether the range consists of whole blocks in holes.
  bool contain(std::uint64_t offset, std::uint64_t size) const;
  // The last mutation that has left a hole.
  Lsn newest() const { return newest_; }

 private:
  std::vector<bool> blocks_;
  Lsn newest_ = 0;
};

}  // namespace gfs::chunkserver
