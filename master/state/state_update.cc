#include "master/state/state_update.h"

#include <algorithm>

#include "base/mutant.h"
#include "bus/messages/client/object.h"
#include "master/state/deletion/areas.h"
#include "master/state/expiry/expirable.h"
#include "master/state/expiry/write_order.h"
#include "master/state/gap_scan.h"
#include "master/state/holes/file_holes.h"
#include "master/state/namespace/rules.h"
#include "master/state/namespace/tree_copy.h"
#include "master/state/namespace/uploads.h"
#include "master/state/namespace/xattrs.h"
#include "master/state/stepwise_copy.h"

namespace gfs::master {

void StateUpdate::report_change(InodeId id) const {
  if (state.watcher() != nullptr) state.watcher()->before_change(id, mount);
}

void StateUpdate::before_change(InodeId id) {
  report_change(id);
  if (names.pending_copy()) StepwiseCopy(names, chunks).preserve(id);
}

Inode StateUpdate::new_file(std::string_view path, std::uint32_t replicas, bool unasked) const {
  return new_file(policy_directory(path), replicas, unasked);
}

Inode StateUpdate::new_file(InodeId directory, std::uint32_t replicas, bool unasked) const {
  Inode file{.type = FileType::file, .replicas = static_cast<std::uint8_t>(replicas)};
  const bus::Policy policy = effective_policy(names, directory);
  if (unasked && policy.replicas > 0) file.replicas = static_cast<std::uint8_t>(policy.replicas);
  if (policy.ack > 0) file.ack = static_cast<bus::AckMode>(policy.ack);
  return file;
}

Inode StateUpdate::new_empty_file(InodeId directory, std::uint32_t replicas, bool unasked) const {
  Inode file = new_file(directory, replicas, unasked);
  file.incomplete = rules().marks_incomplete_files && !MUTANT("new_file_is_job");
  return file;
}

TrashPeriod StateUpdate::trash_period(std::string_view path, WallMs keep) const {
  return trash_period(policy_directory(path), keep);
}

TrashPeriod StateUpdate::trash_period(InodeId directory, WallMs keep) const {
  if (keep > 0) {
    const std::int64_t rule = effective_policy(names, directory).trash_ms;
    if (rule != bus::Policy::kInherit) keep = rule;
  }
  const WallMs linger = !tables.mounts.all().empty() ? MountSessions::kLingerMs
                        : has_readers                ? bus::MountLook::kReadMs
                                                     : 0;
  if (linger > 0 && keep < linger) return {keep > 0 ? now : kLingering, now + linger};
  return {now, keep > 0 ? now + std::min(keep, MasterState::kKeptMax) : 0};
}

TrashPeriod StateUpdate::trash_period_of(InodeId entry, TrashPeriod of_parent, WallMs keep) const {
  const Inode* top = names.inode(entry);
  if (keep <= 0 || !rules().keeps_directory_rules || top == nullptr || top->type != FileType::directory)
    return of_parent;
  const WallMs rule = std::min(longest_trash_rule(names, entry), MasterState::kKeptMax);
  return rule > 0 ? TrashPeriod{now, std::max(now + rule, of_parent.until)} : of_parent;
}

Decision StateUpdate::finish_naming(Result<NamedInode> renamed, const bus::Attributes& attributes) {
  if (!renamed) return refusal(std::move(renamed).error());
  for (InodeId gone : renamed->dropped) (void)drop_chunks(gone, 0);
  apply_attributes(renamed->inode, attributes);
  Decision decision;
  decision.info = state.info(renamed->inode, {});
  return decision;
}

void StateUpdate::resize(InodeId file, std::uint64_t size) {
  const std::uint64_t before = names.inode(file)->size;
  names.resize(file, size);
  if (size < before) recount_holes(file);
  if (size <= before || !rules().counts_holes) return;
  const auto first = static_cast<std::uint32_t>(before / state.chunk_size());
  const std::uint64_t more = count_holes(state, file, size, first) - count_holes(state, file, before, first);
  if (more > 0) names.set_holes(file, names.holes().of(file) + more);
  if (size - before >= kHoleMin && !names.inode(file)->appends) note_unmeasured({file, first});
}

void StateUpdate::prepare_extension(InodeId file, std::uint64_t size) {
  const std::uint64_t before = names.inode(file)->size, rest = before % state.chunk_size();
  if (!rules().counts_holes || rest == 0 || size < before + kHoleMin) return;
  const auto index = static_cast<std::uint32_t>(before / state.chunk_size());
  const ChunkHandle handle = chunks.at(file, index);
  const std::optional<Chunk> chunk = chunks.find(handle);
  if (chunk && !chunk->stored && !chunk->sealed && !(index == 0 && chunks.part(file))) chunks.set_stored(handle, rest);
}

void StateUpdate::add_chunk(ChunkHandle handle, const Chunk& chunk) {
  chunks.add(handle, chunk);
  const Inode& file = *names.inode(chunk.inode);
  const std::uint64_t filled = extent_of(state, chunk, file.size), holes = names.holes().of(chunk.inode);
  if (filled == 0 || !rules().counts_holes) return;
  if (filled >= kHoleMin) {
    chunks.set_stored(handle, 0);  // as a full one, it could use up a quota until it is measured
  } else {
    names.set_holes(chunk.inode, holes - std::min(holes, filled));
  }
  note_unmeasured({chunk.inode, chunk.index, chunk.index + 1});
}

void StateUpdate::recount_holes(InodeId file) {
  const Inode* inode = names.inode(file);
  if (rules().counts_holes && inode != nullptr && inode->is_regular())
    names.set_holes(file, holes_at(file, inode->size));
}

std::uint64_t StateUpdate::holes_at(InodeId file, std::uint64_t size) const {
  return rules().counts_holes && state.check_file(file) ? count_holes(state, file, size) : 0;
}

void StateUpdate::note_unmeasured(const ChunkRange& range) {
  if (unmeasured_.size() < MasterState::kDroppedMax) unmeasured_.push_back(range);
}

void StateUpdate::resize_written(InodeId file, std::uint64_t size, bool overwritten, Content change) {
  const std::uint64_t before = names.inode(file)->size;
  resize(file, size);
  note_written(file);
  if (names.is_unfinished(file)) {
    if (size > before && !tables.work.sources().empty()) note_source_active(source_directory(names, file));
    return;
  }
  if (overwritten || size != before) drop_description(file);
  if (overwritten || size != before) note_content(file, overwritten ? change : Content::grown);
  if (overwritten) events.changed(file, "changed");
  if (size > before) events.changed(file, "grown");
}

void StateUpdate::note_content(InodeId file, Content change) {
  if (!rules().has_versions) return;
  report_change(file);
  Inode* inode = names.inodes().change(file);
  if (change != Content::grown) {
    inode->revision = inode->revision % Inode::kRevisionMax + 1;
    tables.claims.note_rewrite(file);
    revised_ = file;
  }
  if (change == Content::rewritten && rules().marks_rewrites) {
    inode->rewritten = true;
    rewritten_ = file;
  }
  arrivals().note_changed(file);
}

void StateUpdate::forget_finished_rewrite(InodeId file) {
  const Inode& inode = *names.inode(file);
  if (inode.rewritten && file != rewritten_ && !inode.incomplete && !tables.claims.since(file))
    names.inodes().change(file)->rewritten = false;
}

void StateUpdate::end_claim(InodeId file, std::uint64_t writer) {
  if (tables.claims.release(file, writer) && names.inode(file) != nullptr) arrivals().note_claims_changed(file);
}

void StateUpdate::drop_description(InodeId file) {
  if (rules().drops_descriptions && !MUTANT("etag_survives_write"))
    (void)change_xattr(names, file, bus::kObjectXattr, {});
}

void StateUpdate::apply_attributes(InodeId inode, const bus::Attributes& attributes) {
  set_attributes(names, inode, attributes);
  if (attributes.written_ms == 0 || !rules().orders_files || MUTANT("copy_loses_order")) return;
  if (names.inode(inode)->is_regular())
    names.inodes().change(inode)->order = std::clamp(attributes.written_ms, 2 * kBeforeAllWrites, state.order_at(now));
}

void StateUpdate::renew_age(InodeId inode, WallMs from) {
  if (names.inode(inode)->written >= from) return;
  Inode* changed = names.inodes().change(inode);
  if (changed->type != FileType::directory) changed->order = order_of(*changed);
  changed->written = std::min(from, MasterState::kShownMax);
}

// An entry that leaves a restored tree keeps the age that it had there.
void StateUpdate::carry_age(InodeId inode, InodeId old_directory) {
  if (!rules().orders_files || (names.inode(inode)->is_regular() && names.inode(inode)->written == 0)) return;
  for (InodeId at = old_directory; at.value != 0; at = names.inode(at)->parent)
    renew_age(inode, names.inode(at)->written);
}

void StateUpdate::note_written(InodeId inode) {
  if (!rules().has_write_times) return;
  Inode* changed = names.inodes().change(inode);
  changed->written = std::clamp<WallMs>(now, 1, MasterState::kShownMax);
  if (rules().orders_files) changed->order = state.order_at(now);
  if (mount != 0 && changed->incomplete) changed->writer = Inode::writer_of(mount);
  if (tables.work.sources().empty()) return;
  for (const InodeId name : names.names_of(inode)) note_source_active(names.inode(name)->parent);
}

void StateUpdate::note_source_active(InodeId directory, InodeId from) {
  if (tables.work.sources().empty()) return;
  for (InodeId at = directory; at.value != 0; at = names.inode(at)->parent) {
    if (tables.work.sources().contains(at) && (from.value == 0 || !names.is_within(from, at)))
      tables.work.note_written(at, now);
  }
}

void StateUpdate::begin_writing(InodeId file) {
  if (!rules().marks_incomplete_files || !names.inode(file)->is_regular()) return;
  forget_finished_rewrite(file);
  set_incomplete(file, true);
  names.announce_change(file);
  note_written(file);
  if (rules().has_versions && !names.is_unfinished(file)) (void)tables.claims.hold(file, WriteClaims::kUnnamed, now);
  if (rules().records_last_writers) tables.claims.note_last_writer(file, mount);
  if (file == revised_) tables.claims.note_rewrite(file);
  arrivals().note_incomplete(file);
}

void StateUpdate::complete_file(InodeId file) {
  if (names.is_unfinished(file)) return;
  events.changed(file, "complete");
  end_claim(file, WriteClaims::kUnnamed);
  end_claim(file, mount);
  // A fenced mount keeps its claim for minutes, but cannot continue its rewrite.
  if (names.inode(file)->rewritten && tables.claims.since(file)) {
    const auto is_of_file = [file](const WriteClaims::Key& claim) { return claim.first == file; };
    if (std::ranges::none_of(tables.claims.overwriting(), is_of_file)) names.inodes().change(file)->rewritten = false;
  }
  set_incomplete(file, false);
  arrivals().note_complete(file);
}

void StateUpdate::publish_file(InodeId file) {
  if (!names.inode(file)->incomplete) return;
  end_claim(file, WriteClaims::kUnnamed);
  set_incomplete(file, false);
  arrivals().note_complete(file);
}

void StateUpdate::set_incomplete(InodeId file, bool incomplete) {
  if (names.inode(file)->incomplete == incomplete) return;
  names.announce_change(file);
  names.inodes().change(file)->incomplete = incomplete;
  names.inodes().change(file)->writer = 0;
  report_change(file);  // again, now that it has no writer
}

std::size_t StateUpdate::drop_chunks(InodeId inode, std::uint32_t first, std::uint32_t end) {
  before_change(inode);
  const ChunkHandle pack = first == 0 && chunks.part(inode) ? chunks.at(inode, 0) : ChunkHandle{};
  const bool pin = tables.pack_holds.backup_has(inode) && !MUTANT("shared_chunk_not_pinned");
  ChunkTable::Dropped gone = chunks.drop(inode, first, end, pin ? std::max<WallMs>(now, 1) : 0);
  const Inode* file = gone.chunks.empty() ? nullptr : names.inode(inode);
  for (DroppedChunk& chunk : gone.chunks) {
    const std::uint64_t begin = chunk.index * state.chunk_size();
    if (chunk.length == 0 && file != nullptr && file->size > begin)
      chunk.length = std::min(file->size - begin, state.chunk_size());
    if (dropped_.size() < MasterState::kDroppedMax) dropped_.push_back(std::move(chunk));
  }
  scan_gaps(inode, first, end);
  if (pack.value != 0) release_pack(pack);
  return gone.places;
}

void StateUpdate::scan_gaps(InodeId file, std::uint32_t first, std::uint32_t end) {
  master::scan_gaps(names, chunks, state.chunk_size(), file, first, end);
}

void StateUpdate::drop_replaced_chunk(InodeId inode, std::uint32_t index) {
  const std::size_t before = dropped_.size();
  (void)drop_chunks(inode, index, index + 1);
  for (std::size_t i = before; i < dropped_.size(); ++i) dropped_[i].replaced = true;
}

void StateUpdate::release_pack(ChunkHandle handle) {
  const std::optional<Chunk> chunk = chunks.find(handle);
  if (!chunk || chunk->shared() || !names.packs().contains(chunk->inode)) return;
  const InodeId pack = chunk->inode;
  if (tables.pack_holds.holds(pack)) return;
  (void)drop_chunks(pack, 0);
  drop_pack(names, pack);
}

void StateUpdate::release_backup_holds(WallMs before) {
  for (const InodeId pack : tables.pack_holds.release(before)) release_pack(chunks.at(pack, 0));
  if (rules().holds_files_for_backups) release_held_snapshots(names, before + PackHolds::kHoldMax);
}

void StateUpdate::abandon_copy() {
  const std::optional<PendingCopy> copy = std::exchange(names.pending_copy(), std::nullopt);
  if (!copy) return;
  std::vector<InodeId> files;
  drop_tree(names, copy->head, path_of_copy(copy->request.target, copy->request.named), files, shown);
  for (const InodeId gone : files) (void)drop_chunks(gone, 0);
}

void StateUpdate::before_detach(InodeId name) {
  if (state.watcher() != nullptr && names.inode(name)->type == FileType::directory)
    state.watcher()->before_detach(name, mount);
}

void StateUpdate::before_attach(InodeId directory, InodeId id) {
  if (state.watcher() != nullptr && !names.is_unfinished(id) && expiry_holder(state, directory).value != 0)
    state.watcher()->before_expiring(names.resolve(id));
  StepwiseCopy(names, chunks).note_attach(directory, id);
  if (attached_) attached_(directory, names.resolve(id));
}

void StateUpdate::after_create(const NamePlace& at, InodeId name) {
  events.created(at, name);
  if (names.resolve(name) == name && names.inode(name)->type != FileType::directory) note_written(name);
  if (names.resolve(name) != name) note_source_active(at.parent);
  arrivals().note_added(name);
}

void StateUpdate::after_graft(InodeId name) {
  if (rules().orders_files && !MUTANT("undelete_makes_newest")) {
    renew_age(names.resolve(name), now);
    const InodeId area = area_of(state, name);
    tables.deletions.note_return(names.path_of(area), usage_of_area(names, area).files);
  } else {
    note_written(names.resolve(name));
  }
  note_source_active(names.inode(name)->parent);
  arrivals().note_added(name);
}

void StateUpdate::after_rename(const NamePlace& from, const NamePlace& to, InodeId name) {
  const InodeId inode = names.resolve(name);
  events.renamed(from, to, inode);
  carry_age(inode, from.parent);
  note_source_active(to.parent, from.parent);
  // No writer ever closes a log. It is complete when it is rotated, or moved into a queue with its directory.
  for (const InodeId log : arrivals().note_moved(name, from)) publish_file(log);
  if (names.inode(inode)->appends) publish_file(inode);
}

void StateUpdate::after_exchange(const NamePlace& one, const NamePlace& other) {
  events.exchanged(one, other);
  carry_age(names.child(other.parent, other.name), one.parent);
  carry_age(names.child(one.parent, one.name), other.parent);
  arrivals().note_moved(names.entries().find(other.parent, other.name), one);
  arrivals().note_moved(names.entries().find(one.parent, one.name), other);
}

void StateUpdate::before_remove(const NamePlace& at, InodeId name, bool replaced) {
  events.removed(at, names.resolve(name), replaced);
  arrivals().note_leaving(name);
  // A mount does not report the close of a removed file.
  if (names.further_names().of(name).empty()) (void)tables.claims.release(name, WriteClaims::kUnnamed);
  if (!rules().records_deletions || at.path.contains("/.gfs-") || !is_live(names, name)) return;
  const InodeId area = area_of(state, name);
  tables.deletions.note_removal(names.path_of(area), usage_of_area(names, area), names.whole(name),
                                replaced || is_turnover, now);
}

void StateUpdate::after_erase_directory(InodeId id) {
  tables.directory_groups.remove_all(id);
  tables.expiry.erase(id);
  tables.work.expect(id, {});
}

InodeId StateUpdate::policy_directory(std::string_view path) const {
  if (names.policies().empty()) return {};
  const std::size_t slash = path.rfind('/');
  Result<InodeId> directory = names.find(slash == 0 || slash == path.npos ? "/" : path.substr(0, slash));
  return directory ? names.main_name(*directory) : InodeId{};
}

Result<> check_attributes(const bus::Attributes& given) {
  constexpr std::int64_t kKeep = bus::Attributes::kKeep;
  if (given.mode != kKeep && (given.mode < 0 || given.mode > bus::Attributes::kModeMax))
    return fail(Code::invalid_argument, "mode {}: from 0 to {} are possible", given.mode, bus::Attributes::kModeMax);
  for (std::int64_t id : {given.uid, given.gid}) {
    if (id != kKeep && (id < 0 || id > bus::Attributes::kIdMax))
      return fail(Code::invalid_argument, "user or group {}: from 0 to {} are possible", id, bus::Attributes::kIdMax);
  }
  const bool timed = given.mtime_ms != bus::Attributes::kKeepTime;
  if (timed && (given.mtime_ms > MasterState::kShownMax || given.mtime_ms < -MasterState::kShownMax))
    return fail(Code::invalid_argument, "an mtime of {} ms is out of range", given.mtime_ms);
  if (given.mtime_ns >= 1'000'000)
    return fail(Code::invalid_argument, "{} ns are not below a millisecond", given.mtime_ns);
  return {};
}

}  // namespace gfs::master
