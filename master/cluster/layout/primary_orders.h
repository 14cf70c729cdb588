// PrimaryOrders: what the master orders the primary of a chunk to do: make a version active, or stop leading it.
//
// Both orders are idempotent: a lost or repeated message does no harm.
//
// Owned by Layout; lives on its loop.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "master/cluster/layout/borrowed_lengths.h"
#include "master/cluster/layout/member_health.h"

namespace gfs::master {

class PrimaryOrders {
 public:
  PrimaryOrders(const MasterState& state, const ServerTable& servers, const MemberHealth& health,
                bus::Endpoint& endpoint, Duration lease)
      : state_(state), servers_(servers), health_(health), endpoint_(endpoint), lease_(lease) {}

  // The primary fences the members, resyncs them and has them adopt the version. `frozen`: it takes no mutation.
  Task<bus::Configure::Reply> configure(ChunkHandle handle, Chunk chunk, bool frozen);
  // From the answer on the server leads no version of the chunk up to this one. `settle`: it first sends what it took
  // to the other members, as far as they take it.
  Task<> release(ServerId server, ChunkHandle handle, Version version, bool settle = false);
  // The time until the server's session is certainly over if the master does not hear it again.
  Duration session_left(ServerId server) const;

 private:
  bus::Configure order_for(ChunkHandle handle, const Chunk& chunk);

  const MasterState& state_;
  const ServerTable& servers_;
  const MemberHealth& health_;
  bus::Endpoint& endpoint_;
  const Duration lease_;
  BorrowedLengths borrowed_;
};

}  // namespace gfs::master
