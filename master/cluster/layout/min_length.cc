#include "master/cluster/layout/min_length.h"

namespace gfs::master {

bool was_salvaged(const MasterState& state, InodeId file) {
  return state.loss_stamp(file) > bus::stamp_of(state.epoch(), 0);
}

std::uint64_t min_length_of(const MasterState& state, InodeId file, const Chunk& chunk) {
  const Inode* inode = state.names().inode(file);
  if (inode == nullptr || (chunk.index == 0 && state.chunks().part(file))) return 0;
  // Readers of a short chunk must try again until the truncation is logged. They wait for it before they assume a hole,
  // but would skip the end of a sealed chunk as a gap.
  if (const auto* cut = state.cuts().find(file); cut != nullptr && cut->chunk == state.chunks().at(file, chunk.index))
    return chunk.sealed ? chunk.sealed_length : 0;
  // A replica that has lost bytes is readable only after a salvage. Without one, a short chunk is the result of a
  // truncation. A salvage is noted for the chunk's owner, so it is unknown once the owner is gone.
  if (chunk.inode.value != 0 && !was_salvaged(state, chunk.inode) && !was_salvaged(state, file)) return 0;
  const bool is_padded =
      inode->appends && !inode->unpadded && inode->size <= (chunk.index + std::uint64_t{1}) * state.chunk_size();
  return chunk.sealed || is_padded ? state.synced_length(*inode, chunk) : 0;
}

}  // namespace gfs::master
