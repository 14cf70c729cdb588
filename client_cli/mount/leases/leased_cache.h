// LeasedCache: gives the replies that the master would give to opens and lookups, while a subtree lease proves them right.
//
// A lease says that no other client has changed a subtree after some stamp. What the mount has learned at that stamp or
// later is therefore still true, whether or not events have arrived. The mount's own batches update the cache. While
// one is in flight, or its outcome is unknown, the cache neither answers nor learns anything about directories.
//
// Owned by Volume; one thread.
#pragma once

#include <optional>

#include "client_cli/mount/files/services.h"
#include "client_cli/mount/leases/directory_cache.h"
#include "client_cli/mount/leases/held_leases.h"

namespace gfs::mount {

class LeasedCache {
 public:
  LeasedCache(Services& services, std::size_t items_max)
      : services_(services), leases_(services.connection.executor(), services.nodes), directories_(items_max) {}

  // These ask the master for a lease along with the request, and keep what the reply shows.
  Task<bus::MountLook::Reply> look(bus::MountLook ask);
  Task<bus::MountList::Reply> list(bus::MountList ask);

  // These return false or nothing if the master must be asked.
  bool is_missing(const DirectoryEntry& name) const;
  // For a read-only open of a file that is not in use. The reply has no layout, so the mount must have the content.
  std::optional<bus::MountLook::Reply> open(const Node& file) const;
  std::optional<bus::MountList::Reply> open_directory(const Node& directory) const;

  // As in Session::Observer.
  void batch_begins(bus::MountApply& batch);
  void batch_applied(const bus::MountApply& batch, const bus::MountApply::Reply& reply, Instant asked);

 private:
  bus::SubtreeLease::Request request() const { return {services_.session.holder().mount, services_.nodes.root()}; }
  std::optional<Stamp> unchanged_since(InodeId directory) const;
  // The same for the node and its only name, if both are known to be current.
  std::optional<Stamp> unchanged_since(const Node& node) const;
  // The same for a directory about which a reply with this stamp may be cached.
  std::optional<Stamp> cacheable_since(InodeId directory, Stamp stamp) const;
  void confirm_names(const std::vector<DirectoryEntry>& names, InodeId inode, std::uint32_t moved, Stamp stamp);
  void follow(const MountStep& step, const bus::MountApply::StepResult& result, const bus::MountApply::Reply& reply);

  Services& services_;
  HeldLeases leases_;
  DirectoryCache directories_;
  std::uint64_t unanswered_batches_ = 0;  // since the last one that was applied
};

}  // namespace gfs::mount
