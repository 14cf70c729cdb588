// Membership checker: a healthy chunkserver stays a member of its chunks. It uses the master's log of runs whose faults
// hit only the master and the clients.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "tests/sim/cluster/master_log.h"

namespace gfs::sim {

// Whether none of these faults can make a chunkserver look failed.
bool spares_servers(const std::set<std::string>& faults);

// Returns the first member that was dropped from a chunk; empty: none. An unwritten chunk may lose any member, and
// other chunks may lose members that are still joining. `moves`: a member may also leave after another has joined in
// its place. On slow hardware, placement avoids servers that seem slow, and the balancer spreads those chunks later.
std::string check_membership(const MasterLogs& logs, std::uint64_t chunk_size, bool moves);

}  // namespace gfs::sim
