#include "master/state/holes/hole_ops.h"

#include "master/state/state_update.h"

namespace gfs::master {

Decision apply_op(StateUpdate& update, const NoteHolesOp& op) {
  for (const auto& [handle, stored] : op.chunks)
    update.chunks.set_stored(handle, stored < update.state.chunk_size() ? std::optional(stored) : std::nullopt);
  for (const InodeId file : op.files) update.recount_holes(file);
  return {};
}

// This runs within one log entry, so most files must cost no look-up. No chunk has been measured yet, so a file has holes
// only if it lacks a chunk, or is longer than its part of a pack.
void count_all_holes(StateUpdate& update) {
  const Namespace& names = update.names;
  const std::uint64_t chunk_size = update.state.chunk_size();
  std::vector<InodeId> files = names.inodes().select([chunk_size](const Inode& inode) {
    return inode.is_regular() && inode.size > (inode.chunks == 1 ? chunk_size : 0);
  });
  update.chunks.walk_parts([&](InodeId file, ChunkPart part) {
    if (names.inode(file)->size > part.size) files.push_back(file);
  });
  for (const InodeId file : files) {
    if (!names.packs().contains(file)) update.recount_holes(file);
  }
}

}  // namespace gfs::master
