// Queries the chunkservers before a restored backup or a standby replaces a lost master.
//
// This prevents two active masters: if any server can still reach its master, that master is not lost. It also finds a
// log epoch above all that the servers have seen, because they would reject a lower epoch.
#pragma once

#include <cstdint>

#include "bus/endpoint.h"
#include "master/state/state.h"

namespace gfs::master {

struct TakeoverCheck {
  std::uint64_t epoch = 0;             // the log epoch to start
  std::size_t asked = 0, answers = 0;  // servers

  // Fails with refused unless a majority confirms that it has no master. Otherwise a partitioned master could be
  // active.
  Result<> expect_majority() const;
};

// Queries the servers in the state, and waits 3 s if most of them do not reply. `epoch` is the state's log epoch. Fails
// with refused, and names the master, if one is active. Also fails with refused if a server has another protocol
// number, because that server may follow a master of its own version.
Task<TakeoverCheck> check_takeover(bus::Endpoint& endpoint, const MasterState& state, std::uint64_t epoch);

}  // namespace gfs::master
