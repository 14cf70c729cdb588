#include "master/state/ops/epoch_ops.h"

#include "master/state/epoch.h"
#include "master/state/event_builder.h"
#include "master/state/state_update.h"
#include "master/state/versions/version_ops.h"

namespace gfs::master {

namespace {

// The wall clock has gained on the master's time by at least the duration of the lost log.
void record_restore(StateUpdate& update, std::uint64_t epoch) {
  StateTables& tables = update.tables;
  const WallMs lost = std::max<WallMs>(update.shown - update.state.order_at(update.now), 0);
  tables.order_lead += lost + 1;
  tables.restored.advance_appends(update.now, tables.restored.append_time(update.now) + lost);
  std::map<InodeId, std::uint64_t> undone;
  for (const auto& [key, group] : tables.groups.all()) {
    std::uint64_t& first = undone.try_emplace(key.first, group.frontier).first->second;
    first = std::min(first, group.frontier);
    for (const TakenRange& one : group.taken) first = std::min(first, one.range.from);
  }
  const RestorePoint::Cut cut{tables.epoch, update.state.index() - 1, update.now - 1,
                              update.state.order_at(update.now)};
  tables.restored.begin(cut, undone);
  tables.directory_groups.note_restore({inodes_of(epoch), bus::stamp_of(epoch, 0), cut.time});
}

}  // namespace

Result<> precheck(const MasterState& state, const BeginEpochOp& op) {
  if (op.epoch <= state.epoch()) return fail(Code::refused, "log epoch {} is not above {}", op.epoch, state.epoch());
  if (op.epoch > kEpochMax) return fail(Code::refused, "log epoch {}: at most {} are possible", op.epoch, kEpochMax);
  // A master that went on from here, in a lost future, gave the numbers after the last one.
  const std::uint64_t first = (state.names().inodes().last().value >> 32) + 2;
  if (op.epoch < first) {
    return fail(Code::refused, "log epoch {}: its inode numbers may have been given already; from {} on they have not",
                op.epoch, first);
  }
  return {};
}

Decision apply_op(StateUpdate& update, const BeginEpochOp& op) {
  Result<> possible = precheck(update.state, op);
  if (!possible) return refusal(std::move(possible).error());
  if (update.rules().has_restore_points) record_restore(update, op.epoch);
  update.tables.epoch = op.epoch;
  update.tables.disks.clear();  // what a restored master remembers of disks is older than they are
  update.names.inodes().skip(inodes_of(update.tables.epoch));
  // A file that was restored from the trash in the lost time is in the trash again, and that may be all that is left of
  // it.
  update.names.trash().postpone(update.now + MasterState::kKeptInNewEpoch);
  // The restored state does not need these packs and snapshots, and the servers may have deleted them since.
  update.release_backup_holds(update.now + 1);
  // The files that it has not copied yet may have been written to in the lost time.
  update.abandon_copy();
  // Their batch numbers and locks are out of date.
  update.tables.mounts = {};
  revoke_restored_claims(update);
  update.tables.losses = {};
  // The chunks may have changed further. ReplicaSearch repeats the truncations that they record.
  update.tables.cuts = {};
  return {};
}

void report(EventBuilder& events, const BeginEpochOp&, const Decision&) { events.add("epoch.began"); }

Decision apply_op(StateUpdate& update, const RestoreChunkOp& op) {
  Result<> done = update.chunks.restore(op.handle, op.from, op.version, {op.held, op.members, op.primary});
  if (!done) return refusal(std::move(done).error());
  if (const Chunk chunk = *update.chunks.find(op.handle); chunk.sealed)
    update.scan_gaps(chunk.inode, chunk.index, chunk.index + 1);  // it may have been unwritten
  if (!op.members.empty() || !update.state.epoch_confirmed())
    update.tables.restored.note_chosen(op.handle, op.members.empty() ? op.from : op.held);
  Decision decision;
  decision.handle = op.handle;
  return decision;
}

void report(EventBuilder& events, const RestoreChunkOp& op, const Decision&) { events.report_lease(op.handle); }

Decision apply_op(StateUpdate& update, const AdoptChunkOp& op) {
  const std::optional<Chunk> old = update.chunks.find(op.from);
  const bool packed = op.index == 0 && update.chunks.part(op.inode).has_value();
  const bool in_place = old && update.chunks.at(op.inode, op.index) == op.from && !packed;
  if (!in_place || op.handle <= op.from || update.chunks.has(op.handle) || op.members.empty())
    return refusal(Code::conflict, fmt::format("chunk {} cannot replace chunk {}", op.handle, op.from));
  const Inode inode = *update.names.inode(op.inode);
  // A version below the servers' makes the master settle the copy in this epoch, like any chunk that changed after the
  // backup. Otherwise only its parent would be settled, and the next restore would take the copy for an abandoned one.
  const Version before{std::max<std::uint64_t>(op.held.value, 2) - 1};
  Configuration found{
      .version = before, .members = op.members, .primary = op.members.front(), .unwritten = false, .ack = inode.ack};
  found.settled = before;
  found.settled_members = op.members;
  if (inode.ack == bus::AckMode::primary) found.lone = op.members;
  update.drop_replaced_chunk(op.inode, op.index);
  update.chunks.add(op.handle, {op.inode, op.index, inode.replicas, std::move(found), old->sealed, old->sealed_length});
  update.chunks.set_stored(op.handle, old->stored);
  update.note_unmeasured({op.inode, op.index, op.index + 1});
  update.scan_gaps(op.inode, op.index, op.index + 1);
  update.tables.last_handle = std::max(update.tables.last_handle, op.handle);
  return {};
}

Decision apply_op(StateUpdate& update, const ConfirmEpochOp& op) {
  if (op.epoch == update.tables.epoch) update.tables.confirmed_epoch = op.epoch;
  return {};
}

Decision apply_op(StateUpdate& update, const SettleRestoreOp& op) {
  if (op.epoch != update.tables.epoch) return {};
  update.tables.restored.settle([&update](InodeId queue) {
    const Inode* file = update.names.inode(queue);
    return file == nullptr ? 0 : file->size;
  });
  return {};
}

Decision apply_op(StateUpdate& update, const DoubtFileOp& op) {
  if (!update.state.check_file(op.inode)) return {};
  using enum DeletionRecords::Kind;
  update.tables.deletions.note_loss(
      {op.lost_journal ? restored_without_journal : restored_outdated, update.names.name_of(op.inode)}, 1, update.now);
  return {};
}

Decision apply_op(StateUpdate& update, const AdvanceAppendsOp& op) {
  update.tables.restored.advance_appends(update.now, op.to);
  return {};
}

}  // namespace gfs::master
