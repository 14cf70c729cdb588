// Ops on the sessions of mounts, and their batches of steps (op_traits.h). They have no request ids, because the session
// itself shows whether an op is a repeat. `key` is the name of the caller's key.
#pragma once

#include "bus/messages/client/mount.h"
#include "bus/messages/events.h"
#include "master/state/op_traits.h"

namespace gfs::master {

struct OpenMountOp {
  static constexpr OpTraits traits{"open_mount"};
  std::uint64_t mount = 0;
  std::string key, host, mountpoint, directory;
  bool limited = false;  // the key is limited to a directory, or is a reader's
  GFS_FIELDS(mount, key, host, mountpoint, directory, limited);
};
std::optional<Decision> already_done(const MasterState& state, const OpenMountOp& op);
Result<> precheck(const MasterState& state, const OpenMountOp& op);
Decision apply_op(StateUpdate& update, const OpenMountOp& op);

// Ends a session whose locks need no fence. conflict: its locks are revoked and not released yet.
struct CloseMountOp {
  static constexpr OpTraits traits{"close_mount"};
  std::uint64_t mount = 0;
  GFS_FIELDS(mount);
};
Decision apply_op(StateUpdate& update, const CloseMountOp& op);

// Records that these sessions are in use, so that the next leader knows for how long the others have been silent.
struct RenewMountsOp {
  static constexpr OpTraits traits{"renew_mounts"};
  std::vector<std::uint64_t> mounts;
  GFS_FIELDS(mounts);
};
Decision apply_op(StateUpdate& update, const RenewMountsOp& op);

// See bus::MountApply. The decision has a BatchOutcome.
struct MountBatchOp {
  static constexpr OpTraits traits{"mount_batch"};
  std::uint64_t mount = 0, term = 0, number = 0;
  std::vector<bus::MountStep> steps;
  std::string key;
  std::string limit;           // the directory to which the key is limited; empty: it has no limit
  std::uint32_t replicas = 0;  // the cluster's defaults, for directories without a policy
  WallMs keep = 0;
  GFS_FIELDS(mount, term, number, steps, key, limit, replicas, keep);
};
struct BatchOutcome {
  std::vector<bus::MountApply::StepResult> results;
};
std::optional<Decision> already_done(const MasterState& state, const MountBatchOp& op);
Result<> precheck(const MasterState& state, const MountBatchOp& op);
Decision apply_op(StateUpdate& update, const MountBatchOp& op);

// The first step of a fence (lock_fence.h): begins the session's next term, unless its locks are revoked already.
struct RevokeLocksOp {
  static constexpr OpTraits traits{"revoke_locks"};
  std::uint64_t mount = 0;
  GFS_FIELDS(mount);
};
Decision apply_op(StateUpdate& update, const RevokeLocksOp& op);

// The last step of a fence: releases the revoked locks. conflict: the session has none in this term.
struct ReleaseLocksOp {
  static constexpr OpTraits traits{"release_locks"};
  std::uint64_t mount = 0, term = 0;
  bool close = false;                   // the session ends, too, unless locks remain
  std::vector<InodeId> remaining = {};  // in order: the files that could not be frozen, and whose locks stay revoked
  GFS_FIELDS(mount, term, close, remaining);
};
Decision apply_op(StateUpdate& update, const ReleaseLocksOp& op);
void remember(EventBuilder& events, const ReleaseLocksOp& op);
void report(EventBuilder& events, const ReleaseLocksOp& op, const Decision& decision);

// The regular files that the session may have written to under a lock.
std::vector<InodeId> files_to_fence(const MasterState& state, std::uint64_t mount);

}  // namespace gfs::master
