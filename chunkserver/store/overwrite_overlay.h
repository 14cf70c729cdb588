// The content that a chunk will have once the overwrites in flight are applied.
//
// An overwrite waits for a sync of the journal before it changes the data file. Those that arrive meanwhile are planned
// against this overlay, because pages share the checksum of their block. Their records then share the next sync, and
// their bytes are written one after the other.
//
// Pure.
#pragma once

#include "chunkserver/store/chunk.h"

namespace gfs::chunkserver {

// Whether the mutations in flight are such overwrites. They never overlap with other kinds.
inline bool has_overlay(const Activity& activity) {
  return !activity.in_flight.empty() && !activity.in_flight.front()->blocks.empty();
}
bool overlay_has_room(const Activity& activity);
// Returns nothing if no overwrite in flight changes the block.
std::optional<Bytes> overlaid_block(const Activity& activity, std::uint32_t block);
// For InFlight::blocks. `old`: the blocks that the overwrite covers only in part.
std::vector<PatchedBlock> blocks_after(std::uint64_t offset, const Bytes& bytes,
                                       const std::map<std::uint32_t, Bytes>& old);

}  // namespace gfs::chunkserver
