#include "chunkserver/store/holes.h"

#include <algorithm>

namespace gfs::chunkserver {

void Holes::note_write(std::uint64_t offset, std::uint64_t size, Lsn lsn, std::uint64_t length) {
  if (offset / kBlockSize > blocks_of(length)) {
    blocks_.resize(blocks_of(length), false);
    blocks_.resize(offset / kBlockSize, true);
    newest_ = lsn;
  }
  for (const std::uint32_t block : blocks_in(offset, size)) blocks_[block] = false;
}

bool Holes::contain(std::uint64_t offset, std::uint64_t size) const {
  return offset % kBlockSize == 0 && blocks_in(offset, size).size() * kBlockSize == size;
}

std::vector<std::uint32_t> Holes::blocks_in(std::uint64_t offset, std::uint64_t size) const {
  std::vector<std::uint32_t> found;
  const std::size_t end = std::min<std::size_t>(blocks_of(offset + size), blocks_.size());
  for (auto block = static_cast<std::uint32_t>(offset / kBlockSize); block < end; ++block) {
    if (blocks_[block]) found.push_back(block);
  }
  return found;
}

}  // namespace gfs::chunkserver
