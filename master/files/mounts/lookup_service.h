// LookupService: answers the questions of mounts about inodes and directories. They need no session.
//
// Owned by Mounts; lives on its loop.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/client/mount.h"
#include "master/cluster/layout/layout_service.h"
#include "master/cluster/space/space_outlook.h"
#include "master/files/expiry/open_inodes.h"
#include "master/files/mounts/subtree_leases.h"
#include "master/files/versions/read_holds.h"

namespace gfs::master {

class LookupService {
 public:
  // `replicas`: the cluster's default.
  LookupService(const MasterState& state, const ServerTable& servers, SpaceOutlook& space, LayoutService& layouts,
                OpenInodes& open, ReadHolds& reads, SubtreeLeases& leases, Executor& executor, std::uint32_t replicas)
      : state_(state),
        servers_(servers),
        space_(space),
        layouts_(layouts),
        open_(open),
        reads_(reads),
        leases_(leases),
        executor_(executor),
        replicas_(replicas) {}

  void serve(bus::Endpoint& endpoint);

  Task<bus::MountLook::Reply> look(bus::MountLook ask, bus::Caller caller);
  Task<bus::MountList::Reply> list(bus::MountList ask, bus::Caller caller);

 private:
  // {0}: the directory has no such name. `limit` is the directory to which the caller's key is limited, or empty.
  Result<InodeId> find(const bus::MountLook& ask, std::string_view limit) const;
  // not_found also for a directory in the trash, because its entries were removed with it.
  Result<> check_directory(InodeId id, std::string_view limit) const;
  // See bus::MountLook::Reply::moved.
  Result<std::uint32_t> moved_names(InodeId id, const std::vector<bus::DirectoryEntry>& known,
                                    std::string_view limit) const;
  Result<> hold_open(const std::vector<InodeId>& files, std::string_view limit, bool written);
  // Adds what `wants` asks for, except the layout.
  Result<> add_details(bus::MountLook::Reply& reply, std::uint32_t wants, const bus::Caller& caller) const;

  const MasterState& state_;
  const ServerTable& servers_;
  SpaceOutlook& space_;
  LayoutService& layouts_;
  OpenInodes& open_;
  ReadHolds& reads_;
  SubtreeLeases& leases_;
  Executor& executor_;
  const std::uint32_t replicas_;
};

}  // namespace gfs::master
