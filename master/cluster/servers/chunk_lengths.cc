#include "master/cluster/servers/chunk_lengths.h"

#include <algorithm>

namespace gfs::master {

std::uint64_t estimated_length(const MasterState& state, const Chunk& chunk, std::uint64_t reported) {
  if (chunk.stored) return std::max<std::uint64_t>(*chunk.stored, 1);
  if (chunk.sealed) return chunk.sealed_length;
  const Inode* file = state.names().inode(chunk.inode);
  const std::uint64_t begin = chunk.index * state.chunk_size();
  return file == nullptr || file->size <= begin ? reported : std::min(file->size - begin, state.chunk_size());
}

std::uint64_t known_length(const MasterState& state, const ServerTable& servers, ChunkHandle handle,
                           const Chunk& chunk) {
  std::uint64_t reported = 0;
  if (chunk.stored) return estimated_length(state, chunk, reported);
  for (const ServerId member : chunk.configuration.members) {
    if (const Held* held = servers.held(member, handle)) reported = std::max<std::uint64_t>(reported, held->length);
  }
  return std::max(reported, estimated_length(state, chunk, reported));
}

std::uint64_t size_of_copy(const MasterState& state, const ServerTable& servers, ChunkHandle handle,
                           const Chunk& chunk) {
  const std::uint64_t length = known_length(state, servers, handle, chunk);
  return length == 0 ? state.chunk_size() : length;
}

}  // namespace gfs::master
