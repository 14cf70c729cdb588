// Finds the chunks of a tree that is about to be copied.
#pragma once

#include <vector>

#include "master/state/namespace/tree_copy.h"
#include "master/state/state.h"

namespace gfs::master {

// The chunks that a copy of a tree will share.
struct TreeChunks {
  struct Place {
    std::size_t file = 0;  // in `files`
    std::uint32_t index = 0;
    ChunkHandle handle;
  };
  std::vector<InodeId> files;
  std::vector<Place> chunks;  // that were written to
  std::vector<ChunkHandle> unwritten;
  // The written chunks that are not shared yet: they must be frozen before the copy. None in a read-only snapshot.
  std::vector<ChunkHandle> unfrozen;
  std::uint64_t digest = 0;  // of the places and versions of `unfrozen`
};
inline constexpr std::size_t kSharedAtOnce = 50'000;
// too_large: more than kSharedAtOnce chunks.
Result<TreeChunks> tree_chunks(const MasterState& state, InodeId head, OnlyNames only = {});

}  // namespace gfs::master
