// Replicas that are newer than the ones from which a restored master has continued, because their server came late.
//
// Programs may have written to the chosen replicas meanwhile, so only an operator can decide between the two. The server
// therefore copies its replica to an orphan before repair overwrites it, or garbage collection removes it.
#pragma once

#include "bus/endpoint.h"
#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

bool is_newer_than_chosen(const MasterState& state, ChunkHandle handle, Version held);

// Does nothing for any other replica, and is idempotent. cancelled: the copy may still be running, so try again. The
// arguments outlive the task.
Task<> keep_newer_replica(const MasterState& state, const ServerTable& servers, bus::Endpoint& endpoint,
                          ServerId server, ChunkHandle handle);

}  // namespace gfs::master
