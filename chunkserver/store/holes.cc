#include "chunkserver/store/holes.h"

#include <algorithm>

namespace gfs::chunkserver {

void Holes::note(const IntentRecord& intent, Lsn lsn, std::uint64_t length) {
  if (intent.what == MutationKind::truncate) blocks_.clear();
  if (intent.what != MutationKind::write) return;
  const std::size_t first = intent.offset / kBlockSize;
  if (first > blocks_of(length)) {
    blocks_.resize(blocks_of(length), false);
    blocks_.resize(first, true);
    newest_ = lsn;
  }
  const std::size_t end = std::min<std::size_t>(blocks_of(intent.offset + intent.size), blocks_.size());
  for (std::size_t block = first; block < end; ++block) blocks_[block] = false;
}

bool Holes::contain(std::uint64_t offset, std::uint64_t size) const {
  const std::size_t end = (offset + size) / kBlockSize;
  if (offset % kBlockSize != 0 || size % kBlockSize != 0 || end > blocks_.size()) return false;
  for (std::size_t block = offset / kBlockSize; block < end; ++block) {
    if (!blocks_[block]) return false;
  }
  return true;
}

}  // namespace gfs::chunkserver
