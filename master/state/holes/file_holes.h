// Counts the holes of a file: the bytes below its size that have no chunk, or that their chunk does not store.
//
// A chunk stores its whole range unless Chunk::stored says otherwise. Gaps, and the bytes that retention has deleted, are
// not holes. Sizes are addresses here, like Inode::size.
//
// Pure.
#pragma once

#include <cstdint>

#include "master/state/state.h"

namespace gfs::master {

// Chunkservers find holes in blocks of this size.
inline constexpr std::uint64_t kHoleMin = 64 << 10;

// The holes that the file would have at this size, in its chunks [first, end).
std::uint64_t count_holes(const MasterState& state, InodeId file, std::uint64_t size, std::uint32_t first = 0,
                          std::uint32_t end = kChunksMax);

// The bytes that the file's chunks may store beyond its logged size.
std::uint64_t unsynced_bytes(const MasterState& state, InodeId file);

// How many bytes of the chunk belong to a file of this size.
std::uint64_t extent_of(const MasterState& state, const Chunk& chunk, std::uint64_t size);

}  // namespace gfs::master
