#include "master/state/holes/file_holes.h"

#include <algorithm>

#include "base/mutant.h"

namespace gfs::master {

namespace {

// The most that the file can have of the chunk.
std::uint64_t capacity_of(const MasterState& state, InodeId file, const Chunk& chunk) {
  if (const std::optional<ChunkPart> part = chunk.index == 0 ? state.chunks().part(file) : std::nullopt)
    return part->size;
  return chunk.stored.value_or(state.chunk_size());
}

}  // namespace

std::uint64_t extent_of(const MasterState& state, const Chunk& chunk, std::uint64_t size) {
  const std::uint64_t rest = size - std::min(size, chunk.index * state.chunk_size());
  return std::min(rest, chunk.sealed ? chunk.sealed_length : state.chunk_size());
}

std::uint64_t count_holes(const MasterState& state, InodeId file, std::uint64_t size, std::uint32_t first,
                          std::uint32_t end) {
  const std::uint64_t chunk_size = state.chunk_size();
  const std::uint64_t from = std::max(first * chunk_size, state.names().retention().begin(file));
  const std::uint64_t to = std::min(end * chunk_size, size);
  if (from >= to || MUTANT("holes_count")) return 0;
  std::uint64_t holes = to - from;
  const auto subtract = [&](std::uint32_t index, ChunkHandle handle) {
    if (index * chunk_size >= to) return false;
    const Chunk chunk = *state.chunks().find(handle);
    const std::uint64_t extent = extent_of(state, chunk, size);
    holes += extent - std::min(extent, capacity_of(state, file, chunk));
    holes -= std::min({holes, chunk_size, to - index * chunk_size});
    return true;
  };
  state.chunks().walk_file(file, static_cast<std::uint32_t>(from / chunk_size), subtract);
  return holes;
}

std::uint64_t unsynced_bytes(const MasterState& state, InodeId file) {
  const std::uint64_t size = state.names().inode(file)->size;
  std::uint64_t bytes = 0;
  const auto add = [&](std::uint32_t /*index*/, ChunkHandle handle) {
    const Chunk chunk = *state.chunks().find(handle);
    const std::uint64_t most = std::min(capacity_of(state, file, chunk), extent_of(state, chunk, UINT64_MAX));
    bytes += most - std::min(most, extent_of(state, chunk, size));
    return true;
  };
  state.chunks().walk_file(file, static_cast<std::uint32_t>(size / state.chunk_size()), add);
  return bytes;
}

}  // namespace gfs::master
