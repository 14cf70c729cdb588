// Decides when a short replica proves a loss.
//
// The master logs the sizes of files, but not their holes. It knows the length of a chunk only if the chunk is sealed,
// or is the last one of an appended file, which is padded to the file's size.
//
// Pure.
#pragma once

#include "master/state/state.h"

namespace gfs::master {

// Returns whether a chunk of the file may have continued from a replica in doubt in this log epoch.
bool was_salvaged(const MasterState& state, InodeId file);
// Returns bus::ChunkLayout::min_length for a chunk of this file.
std::uint64_t min_length_of(const MasterState& state, InodeId file, const Chunk& chunk);

}  // namespace gfs::master
