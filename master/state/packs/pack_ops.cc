#include "master/state/packs/pack_ops.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/mutant.h"
#include "master/state/event_builder.h"
#include "master/state/namespace/naming.h"
#include "master/state/namespace/uploads.h"
#include "master/state/state_update.h"

namespace gfs::master {

namespace {

bool fits_in_pack(const MasterState& state, std::uint64_t offset, std::uint64_t size) {
  return size <= std::min(bus::FinishPack::kFileMax, state.chunk_size()) && offset <= state.chunk_size() - size;
}

Result<> name_packed(StateUpdate& update, const FinishPackOp& op, const bus::FinishPack::File& file) {
  Result<> sense = check_attributes(file.attributes);
  if (!sense) return sense;
  const bool inside = fits_in_pack(update.state, file.offset, file.size) && (file.size == 0 || op.handle.value != 0);
  if (!inside) return fail(Code::invalid_argument, "{}: {} bytes at {} of a pack", file.path, file.size, file.offset);
  // An earlier file of this op may have replaced the last one of the pack.
  if (update.names.inode(op.inode) == nullptr) return fail(Code::not_found, "pack {} is gone", op.inode);
  Inode inode = update.new_file(file.path, op.replicas, true);
  inode.size = file.size;
  const Replacement replace{file.replace, update.trash_period(file.path, op.keep)};
  Result<NamedInode> made = add_packed(update.names, file.path, inode, replace, update.shown);
  if (!made) return fail(std::move(made));
  update.apply_attributes(made->inode, file.attributes);
  update.events.completed_as(file.path, made->inode);
  if (file.size > 0) give_part(update, made->inode, op.handle, {file.offset, file.size});
  // Not before: what is replaced may have been the last file of this pack.
  for (InodeId gone : made->dropped) (void)update.drop_chunks(gone, 0);
  return {};
}

// Below log level 7, the events of a pack compare the states before and after the whole op. That differs from the drafts
// if a path comes twice.
void redraft_as_released(StateUpdate& update, const FinishPackOp& op, std::span<const InodeId> replaced) {
  (void)update.events.take();
  for (std::size_t i = 0; i < replaced.size(); ++i) {
    const Namespace::Place at = *update.names.place(op.files[i].path);
    const InodeId file = update.names.child(at.parent, at.name);
    if (replaced[i].value != 0) update.events.removed(at, replaced[i], true);
    update.events.created(at, file);
    update.events.completed_as(at.path, file);
  }
}

Result<NamedInode> name_stored(StateUpdate& update, const StoreFileOp& op) {
  const Replacement replace{op.replace, update.trash_period(op.path, op.keep)};
  if (op.inode.value == 0) {
    Inode inode = update.new_file(op.path, op.replicas, true);
    inode.size = op.size;
    return add_packed(update.names, op.path, inode, replace, update.shown);
  }
  const Inode* begun = update.names.is_unfinished(op.inode) ? update.names.inode(op.inode) : nullptr;
  if (begun != nullptr && (begun->chunks > 0 || begun->size > 0))
    return fail(Code::invalid_argument, "{}: the file already has data, so it cannot be stored in a pack", op.path);
  Result<NamedInode> finished = finish_file(update.names, op.inode, op.path, op.size, replace, update.shown);
  if (finished) update.names.change(op.inode)->touch(update.shown);
  return finished;
}

}  // namespace

// Of several files some may have their names before one is refused. So the decision is a success, with the number of
// files that are done, and the code and text of the refusal.
Decision apply_op(StateUpdate& update, const FinishPackOp& op) {
  if (!update.names.is_unfinished(op.inode) && !update.names.packs().contains(op.inode))
    return refusal(Code::not_found,
                   fmt::format("pack {} does not exist: its files were not committed in time", op.inode));
  const std::optional<Chunk> chunk = update.chunks.find(op.handle);
  if (update.chunks.at(op.inode, 0) != op.handle ||
      (chunk && (chunk->shared() ? chunk->frozen : chunk->configuration.version) != op.frozen))
    return refusal(Code::conflict, fmt::format("chunk {} of pack {} changed meanwhile", op.handle, op.inode));
  std::vector<InodeId> replaced;
  if (!update.rules().drafts_pack_events) {
    for (const bus::FinishPack::File& file : op.files)
      replaced.push_back(update.names.find(file.path).value_or(InodeId{}));
  }
  Decision decision;
  for (const bus::FinishPack::File& file : op.files) {
    const Result<> named = name_packed(update, op, file);
    if (!named) {
      decision.file_error = named.error().code;
      decision.text = named.error().message;
      break;
    }
    ++decision.files;
  }
  if (!replaced.empty()) redraft_as_released(update, op, std::span(replaced).first(decision.files));
  if (const std::optional<Chunk> pack = update.chunks.find(op.handle); pack && pack->shared())
    note_packed(update.names, op.inode, decision.files);
  return decision;
}

Decision apply_op(StateUpdate& update, const StoreFileOp& op) {
  if (Result<> sense = check_attributes(op.attributes); !sense) return refusal(std::move(sense).error());
  Result<ChunkHandle> handle = find_open_pack(update.state, op.pack, {op.offset, op.size}, op.path);
  if (!handle) return refusal(std::move(handle).error());
  Result<NamedInode> named = name_stored(update, op);
  if (named) {
    // The file that it replaces may be the last one in this pack, so that file is dropped afterwards.
    give_part(update, named->inode, *handle, {op.offset, op.size});
    note_packed(update.names, op.pack, 1);
    update.events.completed_as(op.path, named->inode);
  }
  return update.finish_naming(std::move(named), op.attributes);
}

Result<ChunkHandle> find_open_pack(const MasterState& state, InodeId pack, ChunkPart part, std::string_view path) {
  if (part.size == 0 || !fits_in_pack(state, part.offset, part.size))
    return fail(Code::invalid_argument, "{}: {} bytes at {} of a pack", path, part.size, part.offset);
  const ChunkHandle handle = state.chunks().at(pack, 0);
  const bool is_pack = state.names().packs().contains(pack) || state.names().is_unfinished(pack);
  if (handle.value == 0 || !is_pack || state.names().inode(pack)->chunks != 1)
    return fail(Code::sealed, "{}: its pack no longer accepts it", path);
  return handle;
}

void give_part(StateUpdate& update, InodeId file, ChunkHandle pack, ChunkPart part) {
  Inode* inode = update.names.change(file);
  inode->chunks = 1;
  update.chunks.share(pack, file, part);
  if (update.chunks.find(pack)->goal < inode->replicas) update.chunks.set_goal(pack, inode->replicas);
}

Decision apply_op(StateUpdate& update, const MovePackedOp& op) {
  const std::optional<ChunkPart> part = update.chunks.part(op.first.inode);
  if (!part || op.first.index != 0)
    return refusal(Code::conflict, fmt::format("file {} is not packed", op.first.inode));
  Decision decision = apply_op(update, op.first);
  if (!decision.ok()) return decision;
  std::uint32_t goal = update.names.inode(op.first.inode)->replicas;
  const std::uint32_t end = update.rules().keeps_later_chunks ? 1 : UINT32_MAX;
  for (const InodeId sharer : op.sharers) {
    if (update.chunks.at(sharer, 0) != op.first.shared || update.chunks.part(sharer) != part) continue;
    (void)update.drop_chunks(sharer, 0, end);
    update.chunks.share(op.first.handle, sharer);
    update.scan_gaps(sharer, 0, 1);
    goal = std::max<std::uint32_t>(goal, update.names.inode(sharer)->replicas);
  }
  update.chunks.set_goal(op.first.handle, goal);
  return decision;
}

void report(EventBuilder& events, const MovePackedOp& op, const Decision& decision) {
  report(events, op.first, decision);
}

Decision apply_op(StateUpdate& update, const RepackOp& op) {
  const ReplaceChunkOp& copy = op.copy;
  std::vector<std::pair<InodeId, ChunkPart>> moves;
  std::uint64_t length = 0;
  for (const RepackOp::Part& part : op.parts) {
    for (const InodeId file : part.files) {
      if (update.chunks.at(file, 0) == copy.shared && update.chunks.part(file) == ChunkPart{part.offset, part.size})
        moves.emplace_back(file, ChunkPart{MUTANT("repacked_at_old_offset") ? part.offset : length, part.size});
    }
    length += part.size;
  }
  const std::optional<Chunk> old = update.chunks.find(copy.shared);
  if (moves.empty() || !old || old->frozen != copy.frozen || length > update.state.chunk_size() ||
      copy.handle > update.tables.last_handle || update.chunks.has(copy.handle) || copy.members.empty())
    return refusal(Code::conflict, fmt::format("pack {} has changed since it was copied", copy.shared));

  const InodeId pack = add_pack(update.names, op.path, moves.size(), update.now);
  update.chunks.add(copy.handle, Chunk{pack, 0, 1, configuration_of_copy(copy, bus::AckMode::all)});
  std::uint32_t goal = 1;
  for (const auto& [file, part] : moves) {
    update.before_change(file);
    (void)update.chunks.drop(file, 0, 1);
    update.chunks.share(copy.handle, file, part);
    goal = std::max<std::uint32_t>(goal, update.names.inode(file)->replicas);
  }
  update.chunks.set_goal(copy.handle, goal);
  update.names.inodes().change(pack)->replicas = static_cast<std::uint8_t>(goal);
  if (const std::optional<Pack> left = update.names.packs().find(old->inode))
    update.tables.pack_holds.note_move(left->inode, left->begun, update.now);
  update.release_pack(copy.shared);
  Decision decision;
  decision.handle = copy.handle;
  return decision;
}

void report(EventBuilder& events, const RepackOp& op, const Decision& decision) { report(events, op.copy, decision); }

Decision apply_op(StateUpdate& update, const SetPackGoalOp& op) {
  if (!update.names.packs().contains(op.pack))
    return refusal(Code::not_found, fmt::format("pack {} does not exist", op.pack));
  if (op.goal == 0) return refusal(Code::invalid_argument, "a pack needs at least one replica");
  update.chunks.set_goal(update.chunks.at(op.pack, 0), op.goal);
  return {};
}

Decision apply_op(StateUpdate& update, const HoldPacksOp& op) {
  if (op.backup) update.tables.pack_holds.note_backup(update.now);
  if (op.backup && update.rules().holds_files_for_backups)
    update.tables.pack_holds.note_files(update.names.inodes().last(), op.release_before);
  update.release_backup_holds(op.release_before);
  return {};
}

}  // namespace gfs::master
