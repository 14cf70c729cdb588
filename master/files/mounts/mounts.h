// Mounts: the parts of the leader that serve mounts (bus/messages/client/mount.h), tied together.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include "master/files/mounts/lock_service.h"
#include "master/files/mounts/lookup_service.h"
#include "master/files/mounts/session_service.h"

namespace gfs::master {

struct Mounts {
  Mounts(const MasterState& state, Journal& journal, const ServerTable& servers, SpaceOutlook& space, Layout& layout,
         LayoutService& layouts, OpenPacks& packs, OpenInodes& open, ReadHolds& reads, SubtreeLeases& subtrees,
         Executor& executor, PackService::Defaults defaults)
      : leases(state, executor),
        fence(state, journal, layout, leases, executor),
        lookups(state, servers, space, layouts, open, reads, subtrees, executor, defaults.replicas),
        locks(state, leases, fence, executor),
        sessions(state, journal, servers, packs, leases, subtrees, fence, executor, defaults) {}

  void serve(bus::Endpoint& endpoint) {
    leases.start();
    lookups.serve(endpoint);
    locks.serve(endpoint);
    sessions.serve(endpoint);
  }

  MountLeases leases;
  LockFence fence;
  LookupService lookups;
  LockService locks;
  SessionService sessions;
};

}  // namespace gfs::master
