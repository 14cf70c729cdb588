// The length of a chunk without its holes, as far as the master can tell from its state and the servers' reports. Pure.
#pragma once

#include <cstdint>

#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

// Servers do not report the growth of a chunk, but its file's size shows it.
std::uint64_t estimated_length(const MasterState& state, const Chunk& chunk, std::uint64_t reported);
// The same with the longest replica that a member has reported. It is 0 if the length is not known.
std::uint64_t known_length(const MasterState& state, const ServerTable& servers, ChunkHandle handle,
                           const Chunk& chunk);
// The space that another replica may need.
std::uint64_t size_of_copy(const MasterState& state, const ServerTable& servers, ChunkHandle handle,
                           const Chunk& chunk);

}  // namespace gfs::master
