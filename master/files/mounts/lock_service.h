// LockService: the two long polls with which mounts pass locks to each other. One renews a lease and delivers recalls; the
// other waits for a lock. Locks are granted by the steps of batches (master/state/mounts/mount_sessions.h).
//
// Owned by Mounts; lives on its loop.
#pragma once

#include "bus/endpoint.h"
#include "master/files/mounts/lock_fence.h"

namespace gfs::master {

class LockService {
 public:
  LockService(const MasterState& state, MountLeases& leases, LockFence& fence, Executor& executor)
      : state_(state), leases_(leases), fence_(fence), executor_(executor) {}

  void serve(bus::Endpoint& endpoint);

  Task<bus::MountWait::Reply> wait(bus::MountWait ask, bus::Caller caller);
  Task<bus::MountAwaitLock::Reply> await_lock(bus::MountAwaitLock ask, bus::Caller caller);

 private:
  Instant end_of_wait(std::uint32_t wait_ms, const bus::Caller& caller) const;
  // Returns the present answer. Recalls a token that is in the way, and fences the holders whose leases have expired.
  // For a writer, it also withholds the leases of the readers that have kept it out too long.
  bus::MountAwaitLock::Reply clear_way(const bus::MountAwaitLock& ask, Instant until, bool by_writer);

  const MasterState& state_;
  MountLeases& leases_;
  LockFence& fence_;
  Executor& executor_;
};

}  // namespace gfs::master
