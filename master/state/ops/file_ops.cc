#include "master/state/ops/file_ops.h"

#include <algorithm>
#include <map>

#include "base/mutant.h"
#include "bus/files/restored_order.h"
#include "master/state/epoch.h"
#include "master/state/event_builder.h"
#include "master/state/expiry/write_order.h"
#include "master/state/holes/file_holes.h"
#include "master/state/namespace/rules.h"
#include "master/state/namespace/uploads.h"
#include "master/state/state_update.h"

namespace gfs::master {

namespace {

// Only ReplicaSearch truncates a chunk without giving it a version of this epoch first.
bool is_repeated_after_restore(const MasterState& state, const TruncateOp& op) {
  const EndedChunk chunk = op.partly && !op.ended.empty() ? op.ended.front() : EndedChunk{op.cut, op.version};
  return state.rules().detects_repeated_cuts && chunk.handle.value != 0 &&
         !is_of_epoch(state.epoch(), chunk.handle, chunk.version);
}

// The op records a write of the lost log. `before` is the order that the file had before the op.
void order_before_restore(StateUpdate& update, InodeId file, WallMs before) {
  const WallMs restored = update.tables.restored.cut().order;
  if (restored != 0) update.names.inodes().change(file)->order = RestoredOrder(restored).with_lost_write(before);
}

// The mtime changes only for the first finding, and not if another size already shows the change.
void note_lost_overwrite(StateUpdate& update, InodeId file, WallMs order_before) {
  if (!update.rules().has_restore_points) return;
  update.report_change(file);
  Inode* inode = update.names.inodes().change(file);
  if (RestoredOrder(update.tables.restored.cut().order).precedes_lost_log(order_before))
    inode->mtime = std::min<WallMs>(inode->mtime + bus::kLostOverwriteMs, MasterState::kShownMax);
}

// A restored master repeats a truncation unless the file's ctime is above the one that the chunk has recorded.
void finish_cut(StateUpdate& update, InodeId file) {
  const UnfinishedCuts::Cut* cut = update.tables.cuts.find(file);
  if (cut == nullptr) return;
  if (update.names.inode(file)->ctime_ns <= cut->ctime_ns) (void)update.names.change(file);
  update.tables.cuts.remove(file);
}

}  // namespace

Result<> precheck(const MasterState& state, const SetSizeOp& op) { return state.check_changeable_file(op.inode); }

Decision apply_op(StateUpdate& update, const SetSizeOp& op) {
  // A writer may still sync or close a removed file if the log had all of its writes.
  if (update.names.is_barred(op.inode) && !op.changed && op.size <= update.names.inode(op.inode)->size) return {};
  Result<> there = update.state.check_changeable_file(op.inode);
  if (!there) return refusal(std::move(there).error());
  update.names.unfinished().extend(op.inode, update.now + MasterState::kUnfinishedKept);
  const Inode& known = *update.names.inode(op.inode);
  const bool overtaken =
      op.evidence.is_of_lost_log() || (known.timed && op.evidence.yields_to(known.ctime_ns) && known.size >= op.size);
  if (overtaken && !op.changed && known.size >= op.size) return {};
  Inode* inode = update.names.change(op.inode);
  if (!overtaken) inode->touch(update.shown);
  const std::uint64_t size = std::max(inode->size, std::min(op.size, update.state.size_max()));
  const WallMs order = order_of(*inode);
  // LocateForWrite assumes an overwrite, but a claim has already said whether it is one.
  const bool is_claimed = update.tables.claims.since(op.inode).has_value();
  using enum StateUpdate::Content;
  StateUpdate::Content change = op.evidence.is_location_request() && is_claimed ? grown : revised;
  // A report is no proof of a rewrite: the size may include its bytes because a primary or a snapshot has logged them.
  // Only a client that never claims writes to a complete file without a claim.
  if (op.writing && !is_claimed && !inode->incomplete) change = rewritten;
  update.resize_written(op.inode, size, op.changed && inode->size > 0, change);
  if (op.evidence.is_of_lost_log()) {
    order_before_restore(update, op.inode, order);
    if (op.changed) note_lost_overwrite(update, op.inode, order);
  }
  if (op.changed) update.drop_description(op.inode);  // also that of an empty file
  if (op.writing) update.begin_writing(op.inode);
  if (op.complete) update.complete_file(op.inode);
  if (op.writer != 0) update.end_claim(op.inode, op.writer);
  return {};
}

Result<> precheck(const MasterState& state, const TruncateOp& op) {
  if (!op.by_inode()) return state.names().check_exists(op.path);
  if (state.names().nameless_path(op.inode))
    return fail(Code::refused, "file {} is a pack or an unfinished upload", op.inode);
  return state.check_file(op.inode);
}

Decision apply_op(StateUpdate& update, const TruncateOp& op) {
  if (Result<> possible = precheck(update.state, op); !possible) return refusal(std::move(possible).error());
  const Result<InodeId> file = op.by_inode() ? op.inode : update.names.find(op.path);
  const std::string name = op.by_inode() ? update.names.name_of(op.inode) : op.path;
  Result<> there = update.state.check_changeable_file(*file);
  if (!there) return refusal(std::move(there).error());
  const std::uint64_t begin = update.names.retention().begin(*file);
  if (op.size > 0 && op.size < begin)
    return refusal(Code::not_kept,
                   fmt::format("{} begins at byte {}: it can be truncated only to that offset or later, or to 0", name,
                               update.state.shown_begin(*file)));
  if (*file != op.inode)
    return refusal(Code::conflict, fmt::format("{} was replaced by another file meanwhile", op.path));
  update.before_change(op.inode);
  const std::uint64_t rest = op.size % update.state.chunk_size();
  const auto whole = static_cast<std::uint32_t>(op.size / update.state.chunk_size());
  const ChunkHandle cut = rest == 0 ? ChunkHandle{} : update.chunks.at(op.inode, whole);
  const std::optional<Chunk> last = cut.value != 0 ? update.chunks.find(cut) : std::nullopt;
  if (cut != op.cut || (last && (last->configuration.version != op.version || last->shared()))) {
    return refusal(Code::conflict, fmt::format("{}: the chunk at its new end changed meanwhile", name));
  }
  const std::uint32_t first = rest == 0 ? whole : whole + 1;
  std::map<ChunkHandle, Version> ended;
  for (const EndedChunk& one : op.ended) ended.emplace(one.handle, one.version);
  for (ChunkHandle dropped : update.chunks.range(op.inode, first, kChunksMax)) {
    const Chunk chunk = *update.chunks.find(dropped);
    if (chunk.shared()) continue;  // frozen: it takes no writes
    auto found = ended.find(dropped);
    if (found == ended.end() || found->second != chunk.configuration.version)
      return refusal(Code::conflict, fmt::format("{}: chunk {} after its new end has not been ended", name, dropped));
  }
  Inode* inode = update.names.change(op.inode);
  const std::uint64_t length = op.partly ? std::min(inode->size, op.size) : op.size;
  if (!update.rules().counts_holes) {
    if (Result<> room = check_growth(update.names, op.inode, inode->size, length); !room)
      return refusal(std::move(room).error());
  }
  update.prepare_extension(op.inode, length);
  update.chunks.cut(cut, rest);
  update.scan_gaps(op.inode, whole, first);
  // Readers may have seen bytes beyond the logged size, above all in a log.
  const bool may_lose_bytes = update.drop_chunks(op.inode, first) > 0 || (inode->appends && last && !last->sealed);
  const bool loses_content = may_lose_bytes && update.rules().revises_unsynced_bytes;
  inode->chunks = update.chunks.end(op.inode);
  // The time of the restore would make the file seem newer than its copy in a mirror.
  const bool is_repeated = is_repeated_after_restore(update.state, op);
  if (!is_repeated) inode->touch(update.shown);
  const WallMs order = order_of(*inode);
  update.note_written(op.inode);
  if (is_repeated) order_before_restore(update, op.inode, order);
  update.drop_description(op.inode);
  if (op.size == 0 && begin > 0) trim_head(update.names, op.inode, 0);
  update.names.retention().cut(op.inode, inode->chunks);
  const std::uint64_t before = inode->size;
  if (inode->appends && length > before && !is_repeated && update.rules().marks_unpadded_cuts) inode->unpadded = true;
  update.resize(op.inode, length);
  if (last && last->stored) update.note_unmeasured({op.inode, whole, first});
  if (length < before || loses_content) {
    update.note_content(op.inode, op.by_inode() ? StateUpdate::Content::rewritten : StateUpdate::Content::revised);
  } else if (length > before) {
    update.note_content(op.inode, StateUpdate::Content::grown);
  }
  update.tables.groups.cut(op.inode, length, update.state.index());
  // An emptied file is no job. It is incomplete only if it was emptied through an open file, which will be closed.
  if (op.size == 0 && !inode->appends) update.arrivals().note_incomplete(op.inode);
  if (op.size == 0 && !inode->appends && op.by_inode()) update.begin_writing(op.inode);
  if (!op.partly) finish_cut(update, op.inode);
  Decision decision;
  decision.info = update.state.info(op.inode, {});
  return decision;
}

void report(EventBuilder& events, const TruncateOp& op, const Decision& decision) {
  bus::Event& event = events.add("file.truncated");
  event.path = op.by_inode() ? events.state().names().path_of(op.inode) : op.path;
  event.inode = op.inode;
  event.size = decision.info.end_address();
}

Decision apply_op(StateUpdate& update, const NoteCutOp& op) {
  if (op.chunk.value == 0) {
    update.tables.cuts.remove(op.inode);
    return {};
  }
  Result<> there = update.state.check_changeable_file(op.inode);
  if (!there) return refusal(std::move(there).error());
  // The chunk may already record the present ctime (layout/change_stamp.h).
  const std::int64_t ctime_ns = update.names.inode(op.inode)->ctime_ns + 1;
  Result<> added = update.tables.cuts.add(op.inode, {op.size, op.chunk, ctime_ns, op.request, op.digest});
  return added ? Decision{} : refusal(std::move(added).error());
}

Result<> check_append_kind(const MasterState& state, InodeId file, bus::AppendKind held, bus::AppendKind wanted) {
  using enum bus::AppendKind;
  if (wanted > raw) return fail(Code::invalid_argument, "{} is no kind of append", static_cast<int>(wanted));
  if (held == unknown || wanted == unknown || held == wanted || MUTANT("file_takes_both_kinds")) return {};
  if (held == records) {
    return fail(Code::invalid_argument,
                "{} holds records, and its readers would skip raw bytes; append a record, or use another file",
                state.names().name_of(file));
  }
  return fail(Code::invalid_argument,
              "{} holds raw appends, which a record's frame would garble; append raw bytes, or use another file",
              state.names().name_of(file));
}

Decision apply_op(StateUpdate& update, const MarkAppendOp& op) {
  Result<> there = update.state.check_changeable_file(op.inode);
  if (!there) return refusal(std::move(there).error());
  bus::AppendKind kind = update.names.inode(op.inode)->append_kind;
  if (op.kind != bus::AppendKind::unknown && update.rules().has_append_kinds) {
    Result<> fits = check_append_kind(update.state, op.inode, kind, op.kind);
    if (!fits) return refusal(std::move(fits).error());
    if (update.names.inode(op.inode)->appends) {
      update.names.inodes().change(op.inode)->append_kind = op.kind;  // users see no change, so the ctime stays
      return {};
    }
    kind = op.kind;
  }
  if (op.first == 0 && update.names.inode(op.inode)->unpadded) {
    update.names.inodes().change(op.inode)->unpadded = false;  // users see no change, so the ctime stays
    return {};
  }
  Inode* const inode = update.names.change(op.inode);
  inode->appends = true;
  inode->append_kind = kind;
  update.scan_gaps(op.inode);
  update.drop_description(op.inode);
  const bool empty = update.chunks.end(op.inode) == 0 &&
                     update.names.inode(op.inode)->size == update.names.retention().begin(op.inode);
  const std::uint64_t begin = op.first * update.state.chunk_size();
  if (empty && op.first < kChunksMax && begin > update.names.retention().begin(op.inode)) {
    update.names.resize(op.inode, begin);
    trim_head(update.names, op.inode, begin);
    const std::uint64_t known = update.names.retention().expired_gaps(op.inode);
    if (op.gaps > known && op.gaps <= begin) update.names.retention().add_expired_gaps(op.inode, op.gaps - known);
  }
  return {};
}

void remember(EventBuilder& events, const MarkAppendOp& op) {
  events.earlier().value = events.state().names().retention().begin(op.inode);
}

void report(EventBuilder& events, const MarkAppendOp& op, const Decision&) {
  const std::uint64_t begin = events.state().names().retention().begin(op.inode);
  if (begin != events.earlier().value) events.add_of_file("file.let_go", op.inode).length = begin;
}

Decision apply_op(StateUpdate& update, const BeginFileOp& op) {
  const TrashPeriod kept{update.now, update.now + MasterState::kUnfinishedKept};
  Result<InodeId> begun =
      begin_file(update.names, op.path, update.new_file(op.path, op.replicas, op.unasked), kept, update.shown);
  if (!begun) return refusal(std::move(begun).error());
  Decision decision;
  decision.info = update.state.info(*begun, {});
  return decision;
}

Decision apply_op(StateUpdate& update, const FinishFileOp& op) {
  Result<> sense = check_attributes(op.attributes);
  if (!sense) return refusal(std::move(sense).error());
  const std::uint64_t size = std::min(op.size, update.state.size_max());
  const Inode* begun = update.names.inode(op.inode);
  const std::uint64_t holes = update.holes_at(op.inode, std::max(size, begun != nullptr ? begun->size : 0));
  Result<NamedInode> finished = finish_file(update.names, op.inode, op.path, size,
                                            {op.replace, update.trash_period(op.path, op.keep)}, update.shown, holes);
  if (finished) {
    if (size >= kHoleMin) update.note_unmeasured({op.inode});
    update.names.change(op.inode)->touch(update.shown);
    update.events.completed_as(op.path, op.inode);
  }
  return update.finish_naming(std::move(finished), op.attributes);
}

Decision apply_op(StateUpdate& update, const DropFileOp& op) {
  Result<std::vector<InodeId>> dropped = drop_unfinished(update.names, op.inode, update.shown);
  if (!dropped) return refusal(std::move(dropped).error());
  for (InodeId gone : *dropped) (void)update.drop_chunks(gone, 0);
  return {};
}

}  // namespace gfs::master
