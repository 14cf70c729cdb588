// How an empty directory becomes that of a new member of a group.
#pragma once

#include <functional>
#include <vector>

#include "base/disk/disk.h"
#include "bus/endpoint.h"
#include "master/consensus/vote_file.h"
#include "master/journal/log_store.h"
#include "master/recovery/identity.h"

namespace gfs::master {

struct Newcomer {
  std::vector<bus::Address> masters;  // of the group; one is enough
  ClusterId cluster;                  // nil: theirs
  MasterId before;                    // the member that it was before its directory was damaged; 0: none
  std::function<bus::Address(const std::string& host)> own;  // where others reach it, if they reach its machine there
  std::uint64_t chunk_size = 0;
};

// Asks one of the masters for its group's leader, and that one to let this master in. Waits for them. Then the
// directory has an identity, an empty log and a place in the group. After a crash the next try goes on as the same one.
//   refused, in_use, conflict: the leader does not want it; wrong_version: these masters know no groups
Task<Identity> join_group(Disk& disk, VoteFile& votes, LogStore& log, bus::Endpoint& endpoint, Newcomer newcomer);

// Whether the group has a leader that would let a new master take the place of `before`. Waits for a leader, but not
// for ever. Nothing changes.
Task<> ask_to_replace(bus::Endpoint& endpoint, Newcomer newcomer);

}  // namespace gfs::master
