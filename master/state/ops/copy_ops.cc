#include "master/state/ops/copy_ops.h"

#include "master/state/event_builder.h"
#include "master/state/namespace/tree_copy.h"
#include "master/state/state_update.h"
#include "master/state/stepwise_copy.h"

namespace gfs::master {

Result<> precheck(const MasterState& state, const BeginCopyOp& op) {
  return check_copy(state.names(), op.source, op.target, op.named, UINT64_MAX, {},
                    state.schedules().is_locked({op.source, op.every}));
}

Decision apply_op(StateUpdate& update, const BeginCopyOp& op) {
  Result<> possible = precheck(update.state, op);
  if (!possible) return refusal(std::move(possible).error());
  if (update.names.pending_copy()) return refusal(Code::conflict, "another snapshot is being created");
  if (*update.names.find(op.source) != op.inode)
    return refusal(Code::conflict, fmt::format("{} was replaced after it was frozen", op.source));
  CopyRequest request{op.source, op.target, op.named, {op.client, op.sequence}, op.digest, op.every};
  StepwiseCopy(update.names, update.chunks).begin(op.inode, std::move(request), update.shown);
  return {};
}

Decision apply_op(StateUpdate& update, const ContinueCopyOp& op) {
  const std::optional<PendingCopy>& copy = update.names.pending_copy();
  if (!copy || copy->head != op.head) return refusal(Code::conflict, fmt::format("copy {} is not pending", op.head));
  StepwiseCopy(update.names, update.chunks).step(op.limit);
  return {};
}

Decision apply_op(StateUpdate& update, const FinishCopyOp& op) {
  std::optional<PendingCopy>& copy = update.names.pending_copy();
  if (!copy || copy->head != op.head || !copy->open.empty())
    return refusal(Code::conflict, fmt::format("copy {} is not pending, or is incomplete", op.head));
  const bool locked = update.tables.schedules.is_locked({copy->request.source, copy->request.every});
  Result<> named = name_copy(update.names, op.head, copy->request, copy->time, update.shown, locked);
  if (!named) {
    update.abandon_copy();
    return refusal(std::move(named).error());
  }
  if (copy->request.named)
    update.tables.schedules.note_created({copy->request.source, copy->request.every}, op.head, update.now);
  const Usage what = update.names.whole(op.head);
  Decision decision;
  decision.info = update.state.info(op.head, {});
  decision.files = what.files;
  decision.directories = what.directories;
  decision.handle = ChunkHandle{copy->chunks};
  copy.reset();
  return decision;
}

void report(EventBuilder& events, const FinishCopyOp& op, const Decision& decision) {
  report(events, SnapshotOp{.source = op.path, .target = {}}, decision);
}

Decision apply_op(StateUpdate& update, const SetScheduleOp& op) {
  const SnapshotSchedules::Key key{op.path, op.every};
  SnapshotSchedules& schedules = update.tables.schedules;
  const auto is_locked = [&key](const auto& one) { return key.selects(one.first) && one.second.locked; };
  if (!op.despite_lock && std::ranges::any_of(schedules.all(), is_locked))
    return refusal(Code::not_allowed,
                   fmt::format("the schedule of {} is locked, so only an admin can change it", op.path));
  if (op.keep > 0) {
    Result<InodeId> source = update.names.find(op.path);
    if (!source) return refusal(std::move(source).error());
    if (update.names.is_in_snapshot(*source))
      return refusal(Code::invalid_argument, fmt::format("{} cannot have a schedule: it holds snapshots", op.path));
  }
  Result<> changed = op.keep > 0 ? schedules.set(key, op.keep, update.now) : schedules.end(key);
  return changed ? Decision() : refusal(std::move(changed).error());
}

void report(EventBuilder& events, const SetScheduleOp& op, const Decision&) {
  events.add_for_audit(
      "policy.changed", op.path,
      op.keep == 0 ? "schedule ended" : fmt::format("schedule every {} ms, keep {}", op.every, op.keep));
}

Decision apply_op(StateUpdate& update, const LockSnapshotsOp& op) {
  const bus::LockSnapshots& ask = op.request;
  Snapshots& snapshots = update.names.snapshots();
  if (!ask.name.empty()) {
    const InodeId head = update.names.child(snapshots.directory(), ask.name);
    if (snapshots.find(head) == nullptr)
      return refusal(Code::not_found, fmt::format("there is no snapshot {}", ask.name));
    if (ask.inode.value != 0 && ask.inode != head)
      return refusal(Code::not_found, fmt::format("snapshot {} was replaced before it could be locked", ask.name));
    snapshots.set_locked(head, ask.locked);
    return {};
  }
  if (ask.keep > 0) {
    if (Decision set = apply_op(update, SetScheduleOp{ask.path, ask.every_ms, ask.keep, true}); !set.ok()) return set;
  }
  Result<std::vector<InodeId>> heads = update.tables.schedules.set_locked({ask.path, ask.every_ms}, ask.locked);
  if (!heads) return refusal(std::move(heads).error());
  for (const InodeId head : *heads) snapshots.set_locked(head, ask.locked);
  return {};
}

void report(EventBuilder& events, const LockSnapshotsOp& op, const Decision&) {
  const bus::LockSnapshots& ask = op.request;
  events.add_for_audit(
      "policy.changed", ask.name.empty() ? ask.path : path_of_copy(ask.name, true),
      fmt::format("{} {}", ask.name.empty() ? "schedule" : "snapshot", ask.locked ? "locked" : "unlocked"));
}

}  // namespace gfs::master
