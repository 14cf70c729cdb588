#include "master/state/ops/snapshot_ops.h"

#include "master/state/event_builder.h"
#include "master/state/namespace/tree_copy.h"
#include "master/state/state_update.h"
#include "master/state/tree_chunks.h"

namespace gfs::master {

Result<> precheck(const MasterState& state, const SnapshotOp& op) {
  return check_copy(state.names(), op.source, op.target, op.named, kCopiedAtOnce, op.only);
}

Decision apply_op(StateUpdate& update, const SnapshotOp& op) {
  Result<> possible = precheck(update.state, op);
  if (!possible) return refusal(std::move(possible).error());
  Result<TreeChunks> tree = tree_chunks(update.state, *update.names.find(op.source), op.only);
  if (!tree) return refusal(std::move(tree).error());
  if (tree->digest != op.frozen)
    return refusal(Code::conflict, fmt::format("{}: a chunk of it changed after it was frozen", op.source));
  Result<CopiedTree> copied = copy_tree(update.names, op.source, op.target, op.named, update.shown, op.only);
  if (!copied) return refusal(std::move(copied).error());
  for (const TreeChunks::Place& place : tree->chunks) {
    const InodeId copy = copied->files[place.file];
    update.chunks.share(place.handle, copy,
                        place.index == 0 ? update.chunks.part(tree->files[place.file]) : std::nullopt);
    update.names.change(copy)->chunks = place.index + 1;
  }
  // A writer may have filled holes that are not measured yet, and a clone counts against quotas.
  for (const InodeId copy : copied->files) {
    if (!op.named && update.names.holes().of(copy) > 0) update.note_unmeasured({copy});
  }
  Decision decision;
  decision.info = update.state.info(copied->head, {});
  decision.files = copied->what.files;
  decision.directories = copied->what.directories;
  return decision;
}

void report(EventBuilder& events, const SnapshotOp& op, const Decision& decision) {
  bus::Event& event = events.add("snapshot.created");
  event.path = op.source;
  event.inode = decision.info.inode;
  event.target = events.state().names().path_of(event.inode);
}

Decision apply_op(StateUpdate& update, const RemoveSnapshotOp& op) {
  const InodeId head = update.names.child(update.names.snapshots().directory(), op.name);
  if (const auto* origin = update.names.snapshots().find(head); origin != nullptr && origin->locked && !op.despite_lock)
    return refusal(
        Code::refused,
        fmt::format("snapshot {} is locked; an admin can unlock it with `gfs-cli snapshot unlock`", op.name));
  Result<RemovedTree> removed =
      remove_snapshot(update.names, op.name, update.shown, op.hold ? update.now + PackHolds::kHoldMax : 0);
  if (!removed) return refusal(std::move(removed).error());
  update.tables.schedules.note_removed(head);
  for (InodeId gone : removed->files) (void)update.drop_chunks(gone, 0);
  Decision decision;
  decision.files = removed->what.files;
  decision.directories = removed->what.directories;
  return decision;
}

void report(EventBuilder& events, const RemoveSnapshotOp& op, const Decision&) {
  events.add("snapshot.removed").path = fmt::format("/{}/{}", kSnapshotsName, op.name);
}

Decision apply_op(StateUpdate& update, const ReserveHandleOp& op) {
  if (op.handle <= update.tables.last_handle)
    return refusal(Code::conflict, fmt::format("handle {} was given before", op.handle));
  Decision decision;
  update.tables.last_handle = decision.handle = op.handle;
  return decision;
}

// All members hold the first version; no client writes before the second one is active.
Configuration configuration_of_copy(const ReplaceChunkOp& op, bus::AckMode ack) {
  Configuration first{.version = {2}, .members = op.members, .primary = op.primary, .unwritten = false, .ack = ack};
  first.settled = {1};
  first.settled_members = op.members;
  if (ack == bus::AckMode::primary) first.lone.push_back(op.primary);
  return first;
}

Decision apply_op(StateUpdate& update, const ReplaceChunkOp& op) {
  // A file that leaves its pack keeps its bytes, so it may be in a snapshot.
  const bool packed = op.index == 0 && update.chunks.part(op.inode).has_value();
  Result<> there = packed ? update.state.check_file(op.inode) : update.state.check_changeable_file(op.inode);
  if (!there) return refusal(std::move(there).error());
  update.before_change(op.inode);
  const std::optional<Chunk> shared = update.chunks.find(op.shared);
  const bool as_expected =
      shared && shared->shared() && shared->frozen == op.frozen && update.chunks.at(op.inode, op.index) == op.shared;
  if (!as_expected || op.handle > update.tables.last_handle || update.chunks.has(op.handle) || op.members.empty()) {
    return refusal(Code::conflict,
                   fmt::format("chunk {} of file {} is no longer the shared chunk {}", op.index, op.inode, op.shared));
  }
  const Inode& inode = *update.names.inode(op.inode);
  Chunk own{op.inode, op.index, inode.replicas, configuration_of_copy(op, inode.ack)};
  own.sealed = shared->sealed;
  own.sealed_length = shared->sealed_length;
  if (!packed) own.stored = shared->stored;
  if (packed && update.names.holes().of(op.inode) > 0) own.stored = update.chunks.part(op.inode)->size;
  if (const std::optional<Pack> pack = packed ? update.names.packs().find(shared->inode) : std::nullopt) {
    update.tables.pack_holds.note_move(pack->inode, pack->begun, update.now);
  }
  (void)update.drop_chunks(op.inode, op.index, op.index + 1);
  update.chunks.add(op.handle, own);
  update.scan_gaps(op.inode, op.index, op.index + 1);
  Decision decision;
  decision.handle = op.handle;
  return decision;
}

void report(EventBuilder& events, const ReplaceChunkOp& op, const Decision&) {
  bus::Event& event = events.add_of_chunk("chunk.created", op.handle);
  event.members = op.members;
  event.reason = fmt::format("a copy of chunk {}, which the file shared", op.shared);
  events.report_lease(op.handle);
}

Decision apply_op(StateUpdate& update, const OwnChunkOp& op) {
  update.before_change(op.inode);
  const ChunkHandle handle = update.chunks.at(op.inode, op.index);
  const std::optional<Chunk> chunk = handle.value != 0 ? update.chunks.find(handle) : std::nullopt;
  if (chunk && chunk->references == 1) update.chunks.claim(handle, op.inode, update.names.inode(op.inode)->replicas);
  return {};
}

}  // namespace gfs::master
