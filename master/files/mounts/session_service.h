// SessionService: opens, lists and ends the sessions of mounts, and commits their batches.
//
// Owned by Mounts; lives on its loop.
#pragma once

#include <set>

#include "base/monitoring/sheet.h"
#include "bus/endpoint.h"
#include "master/cluster/packs/open_packs.h"
#include "master/files/mounts/lock_fence.h"
#include "master/files/mounts/subtree_leases.h"

namespace gfs::master {

class SessionService {
 public:
  SessionService(const MasterState& state, Journal& journal, const ServerTable& servers, OpenPacks& packs,
                 MountLeases& leases, SubtreeLeases& subtrees, LockFence& fence, Executor& executor,
                 PackService::Defaults defaults)
      : state_(state),
        journal_(journal),
        servers_(servers),
        packs_(packs),
        leases_(leases),
        subtrees_(subtrees),
        fence_(fence),
        executor_(executor),
        defaults_(defaults) {}

  void serve(bus::Endpoint& endpoint);
  // Completes fences, and ends the sessions that have been silent for a day. Runs until it is cancelled.
  Task<> run();
  void observe(Sheet& sheet) const;

  Task<bus::Done> open(bus::MountOpen ask, bus::Caller caller);
  Task<bus::Done> close(bus::MountClose ask, bus::Caller caller);
  Task<bus::MountApply::Reply> apply(bus::MountApply ask, bus::Caller caller);
  Task<bus::ListMounts::Reply> list(bus::ListMounts ask, bus::Caller caller);

 private:
  // Ends the session that has been silent longest among those with an expired lease and no locks, if there is one. With a
  // key, only its sessions are considered.
  Task<> make_room(std::string key);
  Task<> maintain();
  // Announces a change of the files that these mounts may have overwritten, because they may never report it. Their
  // claims stay, in case they are only cut off.
  Task<> announce_overwrites(std::set<std::uint64_t> mounts);
  std::vector<bus::InodeRecord> records_of(const std::vector<bus::MountStep>& steps, const StepResults& results,
                                           std::string_view limit) const;

  const MasterState& state_;
  Journal& journal_;
  const ServerTable& servers_;
  OpenPacks& packs_;
  MountLeases& leases_;
  SubtreeLeases& subtrees_;
  LockFence& fence_;
  Executor& executor_;
  const PackService::Defaults defaults_;
  std::set<std::uint64_t> silent_;  // the sessions whose overwrites have been announced since their leases expired
};

}  // namespace gfs::master
