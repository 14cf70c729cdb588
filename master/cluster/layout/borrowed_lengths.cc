#include "master/cluster/layout/borrowed_lengths.h"

#include <algorithm>

namespace gfs::master {

std::uint64_t BorrowedLengths::of(const MasterState& state, ChunkHandle handle, Instant now) {
  if (lengths_.contains(handle)) return lengths_[handle];
  walked_ = now;
  state.chunks().walk_borrowed([&](InodeId id, std::uint32_t index, ChunkHandle borrowed) {
    const std::optional<Chunk> chunk = state.chunks().find(borrowed);
    if (!chunk || state.names().inode(chunk->inode) != nullptr) return true;
    const Inode* file = state.names().inode(id);
    const bool is_whole = file != nullptr && !(index == 0 && state.chunks().part(id));
    const std::uint64_t length = is_whole ? state.synced_length(*file, *chunk) : 0;
    std::uint64_t& least = lengths_.try_emplace(borrowed, length).first->second;
    least = std::min(least, length);  // a longer file has been extended by a hole
    return true;
  });
  return lengths_[handle];
}

void BorrowedLengths::forget_if_old(Instant now) {
  if (now > walked_ + 1min) lengths_.clear();
}

}  // namespace gfs::master
