// LockFence: takes all locks from a session that may still be running.
//
//   revoke    in the log: the session's term rises. Its batches, and its requests for places to write, are refused from
//             then on. Its locks still keep other sessions waiting
//   freeze    the chunks of the files that it could write to reject writes in their present versions
//   release   in the log: other sessions can have the locks. A file that could not be frozen keeps them until a retry
//
// Each step can be repeated, so a new leader completes a fence that it finds.
//
// Owned by Mounts; lives on its loop.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "base/runtime/single_flight.h"
#include "master/cluster/layout/layout.h"
#include "master/files/mounts/mount_leases.h"

namespace gfs::master {

class LockFence {
 public:
  LockFence(const MasterState& state, Journal& journal, Layout& layout, MountLeases& leases, Executor& executor)
      : state_(state), journal_(journal), layout_(layout), leases_(leases), executor_(executor) {}

  // Fences the session in the background, unless that is in progress.
  void start(std::uint64_t mount);
  // Fences the session and ends it. not_found; unavailable: a chunk cannot be frozen.
  Task<> evict(std::uint64_t mount);
  // Whether the session's next term is on its way into the log. Its lease must not be renewed meanwhile.
  bool is_revoking(std::uint64_t mount) const { return revoking_.contains(mount); }

 private:
  Task<> fence(std::uint64_t mount, bool close);
  Task<> fence_in_background(std::uint64_t mount);
  Task<> freeze(InodeId file);
  // Logs the size of a frozen file if the mount has written past the known end.
  Task<> save_size(InodeId file);

  const MasterState& state_;
  Journal& journal_;
  Layout& layout_;
  MountLeases& leases_;
  Executor& executor_;

  std::set<std::uint64_t> revoking_, started_;
  SingleFlight<std::uint64_t> fences_;
  TaskGroup group_;
};

}  // namespace gfs::master
