// Ops that copy a tree in steps (master/state/stepwise_copy.h), and the schedules of such copies (op_traits.h).
#pragma once

#include "bus/messages/client/snapshot.h"
#include "master/state/op_traits.h"

namespace gfs::master {

// Fixes the moment that the copy shows. The leader logs it only while all chunks of the source are frozen. The fields are
// those of CopyRequest. conflict: another copy is pending, or the source is not `inode`.
struct BeginCopyOp {
  static constexpr OpTraits traits{"begin_copy"};
  std::string source, target;
  bool named = false;
  InodeId inode;
  ClientId client = {};
  std::uint64_t sequence = 0;
  std::uint32_t digest = 0;
  WallMs every = 0;
  GFS_FIELDS(source, target, named, inode, client, sequence, digest, every);
};
Result<> precheck(const MasterState& state, const BeginCopyOp& op);
Decision apply_op(StateUpdate& update, const BeginCopyOp& op);

// Copies about `limit` more names and chunks. conflict: `head` is not that of the pending copy.
struct ContinueCopyOp {
  static constexpr OpTraits traits{"continue_copy"};
  InodeId head;
  std::uint32_t limit = 0;
  GFS_FIELDS(head, limit);
};
Decision apply_op(StateUpdate& update, const ContinueCopyOp& op);

// Gives the pending copy its name. If the target is taken by now, or a quota forbids it, the op deletes the copy and
// refuses. conflict: `head` is not that of a complete pending copy. `Decision::handle` is the number of its chunks.
struct FinishCopyOp {
  static constexpr OpTraits traits{"finish_copy"};
  InodeId head;
  std::string path;  // of the source, for the event
  GFS_FIELDS(head, path);
};
Decision apply_op(StateUpdate& update, const FinishCopyOp& op);
void report(EventBuilder& events, const FinishCopyOp& op, const Decision& decision);

// See bus::SetSnapshotSchedule.
struct SetScheduleOp {
  static constexpr OpTraits traits{"set_schedule"};
  std::string path;
  WallMs every = 0;
  std::uint32_t keep = 0;
  bool despite_lock = false;  // an admin has asked
  std::size_t unused_fields() const { return despite_lock ? 0 : 1; }
  GFS_FIELDS(path, every, keep, despite_lock);
};
Decision apply_op(StateUpdate& update, const SetScheduleOp& op);
void report(EventBuilder& events, const SetScheduleOp& op, const Decision& decision);

struct LockSnapshotsOp {
  static constexpr OpTraits traits{"lock_snapshots"};
  bus::LockSnapshots request;
  GFS_FIELDS(request);
};
Decision apply_op(StateUpdate& update, const LockSnapshotsOp& op);
void report(EventBuilder& events, const LockSnapshotsOp& op, const Decision& decision);

}  // namespace gfs::master
