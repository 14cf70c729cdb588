#include "master/state/tree_chunks.h"

#include "base/encoding/hash64.h"
#include "base/encoding/little_endian.h"

namespace gfs::master {

Result<TreeChunks> tree_chunks(const MasterState& state, InodeId head, OnlyNames only) {
  TreeChunks tree;
  tree.files = files_below(state.names(), head, only);
  const bool still = state.names().is_in_snapshot(head);
  bool too_many = false;
  std::string one;
  for (std::size_t number = 0; number < tree.files.size() && !too_many; ++number) {
    state.chunks().walk_file(tree.files[number], 0, [&](std::uint32_t index, ChunkHandle handle) {
      const Chunk chunk = *state.chunks().find(handle);
      if (chunk.configuration.unwritten) {
        tree.unwritten.push_back(handle);
        return true;
      }
      tree.chunks.push_back({number, index, handle});
      too_many = tree.chunks.size() > kSharedAtOnce;
      if (still || chunk.shared()) return !too_many;  // frozen already
      tree.unfrozen.push_back(handle);
      one.clear();
      put(one, tree.digest);
      put(one, tree.files[number].value);
      put(one, index);
      put(one, handle.value);
      put(one, chunk.configuration.version.value);
      tree.digest = hash64(one.data(), one.size());
      return !too_many;
    });
  }
  if (too_many) return fail(Code::too_large, "a tree of more than {} chunks cannot be copied at once", kSharedAtOnce);
  return tree;
}

}  // namespace gfs::master
