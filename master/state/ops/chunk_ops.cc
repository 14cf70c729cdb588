#include "master/state/ops/chunk_ops.h"

#include <algorithm>

#include "base/mutant.h"
#include "master/state/event_builder.h"
#include "master/state/holes/file_holes.h"
#include "master/state/namespace/rules.h"
#include "master/state/state_update.h"

namespace gfs::master {

namespace {

// The master learns the size only later, so the chunks beyond it count, and the first byte of the new one.
Result<> check_room_for_chunk(const StateUpdate& update, const AllocateChunkOp& op) {
  if (update.rules().counts_holes) {
    if (!quota_room(update.names, op.inode)) return {};
    return check_storing(update.names, op.inode, unsynced_bytes(update.state, op.inode) + 1);
  }
  const std::uint64_t size = update.names.inode(op.inode)->size;
  return check_growth(update.names, op.inode, size, std::max(size, op.index * update.state.chunk_size()) + 1);
}

}  // namespace

Decision apply_op(StateUpdate& update, const AllocateChunkOp& op) {
  Result<> there = update.state.check_changeable_file(op.inode);
  if (!there) return refusal(std::move(there).error());
  if (MUTANT("two_successors")) (void)update.drop_chunks(op.inode, op.index);
  Decision decision;
  Result<> kept = update.state.check_kept(op.inode, op.index);
  if (!kept) return refusal(std::move(kept).error());
  decision.handle = update.chunks.at(op.inode, op.index);
  if (decision.handle.value != 0) return decision;  // another request was faster: its chunk counts
  if (op.unordered ? op.handle.value == 0 || update.chunks.has(op.handle) : op.handle <= update.tables.last_handle)
    return refusal(Code::conflict, fmt::format("handle {} was given before", op.handle));
  Inode* inode = update.names.change(op.inode);
  Result<> room = check_room_for_chunk(update, op);
  if (room && update.rules().limits_uploads)
    room = check_upload_growth(update.names, op.inode, update.now + MasterState::kUnfinishedKept);
  if (!room) return refusal(std::move(room).error());
  update.names.unfinished().extend(op.inode, update.now + MasterState::kUnfinishedKept);
  const std::uint32_t end = update.chunks.end(op.inode);
  if (inode->appends && end > 0 && op.index >= end) {
    // The successor inherits the last chunk's record of appends once, so that chunk must get no more of them.
    const ChunkHandle last = update.chunks.at(op.inode, end - 1);
    if (!update.chunks.find(last)->sealed)
      return refusal(Code::conflict, fmt::format("chunk {} has to be sealed before it gets a successor", last));
  }
  decision.handle = op.handle;
  update.tables.last_handle = std::max(update.tables.last_handle, op.handle);
  Configuration first{.version = {1}, .members = op.members, .primary = op.primary, .ack = inode->ack};
  first.lone = first.lone_when_active();
  update.add_chunk(op.handle, Chunk{op.inode, op.index, inode->replicas, std::move(first)});
  inode->chunks = std::max(inode->chunks, op.index + 1);
  if (op.active) (void)apply_op(update, ActivateOp{op.handle, {1}});
  return decision;
}

void remember(EventBuilder& events, const AllocateChunkOp& op) {
  events.earlier().changes = events.state().chunks().at(op.inode, op.index).value == 0;
}

void report(EventBuilder& events, const AllocateChunkOp& op, const Decision&) {
  if (!events.earlier().changes) return;
  events.add_of_chunk("chunk.created", op.handle).members = op.members;
  events.report_lease(op.handle);
  if (!op.active) return;
  bus::Event& event = events.add_of_chunk("chunk.version", op.handle);
  event.members = op.members;
  event.primary = op.primary;
}

Decision apply_op(StateUpdate& update, const ReconfigureOp& op) {
  Configuration next{
      .members = op.members, .primary = op.primary, .joining = op.joining, .salvage = op.salvage, .ack = op.ack};
  const std::optional<Chunk> before = update.chunks.find(op.handle);
  Result<> done = update.chunks.reconfigure(op.handle, op.from, std::move(next), op.over, !MUTANT("skip_version_bump"));
  if (!done) return refusal(std::move(done).error());
  // A primary that acknowledges alone may have had bytes that no other member has.
  const bool replaces_lone = before && !before->configuration.lone.empty() &&
                             op.primary != before->configuration.primary && !MUTANT("lone_loss_unnoticed");
  if (before && (op.salvage || replaces_lone)) update.tables.losses.note(before->inode, update.state.index());
  Decision decision;
  decision.handle = op.handle;
  return decision;
}

void remember(EventBuilder& events, const ReconfigureOp& op) { events.earlier().chunk = events.chunk(op.handle); }

void report(EventBuilder& events, const ReconfigureOp& op, const Decision&) {
  for (ServerId server :
       events.earlier().chunk ? events.earlier().chunk->configuration.members : std::vector<ServerId>()) {
    // A server that was still joining was no replica yet.
    const bool stays = std::ranges::find(op.members, server) != op.members.end();
    if (stays || events.earlier().chunk->configuration.joins(server)) continue;
    events.add_of_chunk("chunk.replica_lost", op.handle).server = server;
  }
  events.report_lease(op.handle);
}

Decision apply_op(StateUpdate& update, const ActivateOp& op) {
  // A pending copy leaves out the chunks that were unwritten when it began.
  const std::optional<Chunk> chunk = update.chunks.find(op.handle);
  const bool was_unwritten = chunk && chunk->configuration.unwritten;
  if (was_unwritten && update.names.pending_copy()) update.before_change(chunk->inode);
  update.chunks.activated(op.handle, op.version);
  if (was_unwritten && chunk->sealed) update.scan_gaps(chunk->inode, chunk->index, chunk->index + 1);
  return {};
}

void remember(EventBuilder& events, const ActivateOp& op) { events.earlier().chunk = events.chunk(op.handle); }

void report(EventBuilder& events, const ActivateOp& op, const Decision&) {
  const std::optional<Chunk> now = events.chunk(op.handle);
  if (!events.earlier().chunk || !now || events.earlier().chunk->configuration.settled == now->configuration.settled)
    return;
  for (ServerId server : events.earlier().chunk->configuration.joining)
    events.add_of_chunk("chunk.replica_added", op.handle).server = server;
  bus::Event& event = events.add_of_chunk("chunk.version", op.handle);
  event.members = now->configuration.members;
  event.primary = now->configuration.primary;
}

Decision apply_op(StateUpdate& update, const SealChunkOp& op) {
  const std::optional<Chunk> chunk = update.chunks.find(op.handle);
  if (!chunk) return refusal(Code::not_found, fmt::format("chunk {} does not exist", op.handle));
  if (chunk->configuration.version != op.version) {
    return refusal(Code::conflict,
                   fmt::format("chunk {} has version {}, not {}", op.handle, chunk->configuration.version, op.version));
  }
  if (chunk->sealed) return {};
  const std::uint64_t length = std::min(op.length, update.state.chunk_size());
  update.chunks.seal(op.handle, length);
  update.scan_gaps(chunk->inode, chunk->index, chunk->index + 1);
  if (chunk->inode.value == 0 || chunk->shared()) {
    update.chunks.walk_borrowed([&](InodeId file, std::uint32_t index, ChunkHandle handle) {
      if (handle == op.handle) update.scan_gaps(file, index, index + 1);
      return true;
    });
  }
  if (chunk->inode.value == 0) return {};
  Inode* inode = update.names.change(chunk->inode);
  if (chunk->stored) update.recount_holes(chunk->inode);
  inode->touch(update.shown);
  if (chunk->index * update.state.chunk_size() + length > inode->size) {
    update.note_written(chunk->inode);
    update.note_content(chunk->inode, StateUpdate::Content::grown);
  }
  update.resize(chunk->inode, std::max(inode->size, chunk->index * update.state.chunk_size() + length));
  return {};
}

void remember(EventBuilder& events, const SealChunkOp& op) { events.earlier().chunk = events.chunk(op.handle); }

void report(EventBuilder& events, const SealChunkOp& op, const Decision&) {
  if (events.earlier().chunk && !events.earlier().chunk->sealed) events.add_of_chunk("chunk.sealed", op.handle);
}

}  // namespace gfs::master
