// Initializes an empty directory as a new member of a Raft group.
#pragma once

#include <functional>
#include <vector>

#include "base/disk/disk.h"
#include "bus/endpoint.h"
#include "master/log/consensus/vote_file.h"
#include "master/log/journal/log_store.h"
#include "master/log/recovery/identity.h"

namespace gfs::master {

struct Newcomer {
  std::vector<bus::Address> masters;  // of the group; one is enough
  ClusterId cluster;                  // nil: adopt the cluster id of the group
  MasterId before;                    // this master's id before its directory was damaged; 0: none
  // Returns the address to advertise, given this machine's host.
  std::function<bus::Address(const std::string& host)> own;
  std::uint64_t chunk_size = 0;
};

// Waits for the group's leader, and asks it to add this master. Afterwards the directory has an identity, an empty log
// and a membership. A retry after a crash uses the same master id.
//   refused, in_use, conflict: the leader rejects this master
Task<Identity> join_group(Disk& disk, VoteFile& votes, LogStore& log, bus::Endpoint& endpoint, Newcomer newcomer);

// Checks, without changing anything, that the leader would let a new master replace `before`. Waits a limited time for
// a leader, and then fails with unavailable.
Task<> ask_to_replace(bus::Endpoint& endpoint, Newcomer newcomer);

}  // namespace gfs::master
