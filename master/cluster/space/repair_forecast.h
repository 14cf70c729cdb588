// Forecasts whether repair and drains can finish, and how many bytes of files fit on the servers.
//
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "master/cluster/repair/space_census.h"

namespace gfs::master {

// Bytes of replicas.
struct RepairForecast {
  std::uint64_t needed = 0;                // that other servers have to take
  std::uint64_t missing = 0;               // of those: no server that could take them has the space
  std::uint64_t unplaceable = 0;           // further ones, for which there are too few servers
  std::set<ServerId> short_of_space = {};  // more space on these servers would help
};

struct RepairServers {
  std::set<ServerId> staying;                // whose replicas need no replacement
  std::map<ServerId, std::uint64_t> takers;  // with the space that repair may use
};

// Like repair, it divides each set's copies in proportion to the takers' space.
RepairForecast forecast_repair(const ReplicaSets& sets, RepairServers servers);

// The bytes of files that fit into these amounts of free space, if each byte needs `replicas` different servers. With fewer
// servers than that, each byte goes to all of them.
std::uint64_t replicated_room(std::vector<std::uint64_t> rooms, std::uint64_t replicas);

}  // namespace gfs::master
