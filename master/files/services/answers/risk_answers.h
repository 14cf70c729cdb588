// Finds the files that are unreadable, or that one more loss would make unreadable.
//
// The search walks the namespace instead of the chunk table, because a chunk does not know the files that share it.
//
// Pure.
#pragma once

#include "bus/messages/client/tree.h"
#include "master/cluster/repair/chunk_census.h"

namespace gfs::master {

// Returns one page, for which it examines at most `steps` names and chunks. The default takes a few milliseconds.
Result<bus::ListAtRisk::Reply> list_at_risk(const MasterState& state, const ChunkCensus& census,
                                            const bus::ListAtRisk& ask, std::size_t steps = 10'000);

}  // namespace gfs::master
