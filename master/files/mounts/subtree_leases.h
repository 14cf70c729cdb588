// SubtreeLeases: promises mounts for a few milliseconds that no other client changes a quiet subtree (bus::SubtreeLease).
//
// A lease is never logged or recalled. If an op changes a leased subtree, the leader holds back all its replies and
// notices until the lease has ended, so no client can know of the change earlier. A new leader does the same for the leases
// that the previous one may have granted.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <map>
#include <optional>
#include <string_view>

#include "base/runtime/scoped_timer.h"
#include "bus/endpoint.h"
#include "bus/messages/client/mount.h"
#include "master/files/expiry/open_inodes.h"
#include "master/files/mounts/subtree_changes.h"
#include "master/log/consensus/raft_driver.h"
#include "master/state/state.h"

namespace gfs::master {

class SubtreeLeases final : public ChangeWatcher {
 public:
  SubtreeLeases(const MasterState& state, const RaftDriver& group, OpenInodes& open, bus::Endpoint& endpoint)
      : state_(state), group_(group), open_(open), endpoint_(endpoint) {}

  // Call this when the leader begins to serve.
  void start();
  // Leases the directory `place`, or the directory of that file, and the highest quiet directory above it. The result may
  // be empty. `limit` is the directory to which the caller's key is limited, or empty.
  bus::SubtreeLease grant(const bus::SubtreeLease::Request& request, InodeId place, std::string_view limit,
                          Instant arrived);

  void before_change(InodeId inode, std::uint64_t mount) override;
  void before_detach(InodeId directory, std::uint64_t mount) override;
  void before_expiring(InodeId inode) override;

 private:
  using Key = std::pair<InodeId, std::uint64_t>;  // the directory and the mount

  Instant now() const { return endpoint_.executor().now(); }
  bus::Stamp stamp() const { return bus::stamp_of(state_.epoch(), state_.index()); }
  bool may_grant(Instant at) const;
  InodeId parent_of(InodeId name) const;
  InodeId directory_at(InodeId name) const;
  // When the last lease ends that another mount has on the directory, or on one above it.
  Instant leased_until(InodeId directory, std::uint64_t except_mount) const;
  void hold_for_lease(Instant end);
  void hold_until(Instant end);

  // Set once.
  const MasterState& state_;
  const RaftDriver& group_;
  OpenInodes& open_;
  bus::Endpoint& endpoint_;

  // State.
  SubtreeChanges changes_{{}};
  std::map<Key, Instant> leases_;  // with their ends; some may be over
  Instant last_end_{};             // of any lease
  Instant grants_from_{};
  Instant held_until_{};
  std::optional<ScopedTimer> resume_;
};

}  // namespace gfs::master
