// The steps of a MountBatch that add, move and remove entries of directories.
#include <utility>

#include "bus/messages/client/master.h"
#include "master/state/expiry/expirable.h"
#include "master/state/mounts/mount_batch.h"
#include "master/state/namespace/hard_links.h"
#include "master/state/namespace/removal.h"
#include "master/state/namespace/tree_walk.h"

namespace gfs::master {

MountBatch::Applied MountBatch::create(const Step& step) {
  Result<Entry> entry = find_entry(step.entry);
  if (!entry) return fail(std::move(entry));
  Result<InodeId> made = create_inode_of(step, *entry);
  if (!made) return fail(std::move(made));
  touch(*made);
  set_given_attributes(*made, step);
  if (names_.inode(*made)->is_regular() && is_watched(names_, update_.tables.directory_groups, *made))
    (void)claim({.inode = *made, .offset = bus::SetSize::kNowhere});
  return bus::MountApply::StepResult{.inode = *made};
}

Result<InodeId> MountBatch::create_inode_of(const Step& step, const Entry& entry) {
  const bool special = step.special != bus::SpecialFile::none;
  if (step.type == FileType::file && step.special <= bus::SpecialFile::block_device) {
    Inode file = special ? Inode{.special = static_cast<Special>(step.special), .size = step.device}
                         : update_.new_empty_file(entry.directory, op_.replicas, true);
    return create_inode(names_, entry.place(), file, time_ms_);
  }
  if (step.type == FileType::directory && !special)
    return create_inode(names_, entry.place(), Inode{.type = FileType::directory}, time_ms_);
  if (step.type != FileType::link || special)
    return fail(Code::invalid_argument, "{}: the file type is unknown", entry.path);
  if (step.target.empty() || step.target.size() > bus::MakeLink::kTargetMax || step.target.contains('\0'))
    return fail(Code::invalid_argument, "a link's target has 1 to {} bytes, and no NUL", bus::MakeLink::kTargetMax);
  Result<NamedInode> made = make_link(names_, entry.place(), step.target, {}, time_ms_);
  if (!made) return fail(std::move(made));
  return made->inode;
}

MountBatch::Applied MountBatch::link(const Step& step) {
  Result<Entry> entry = find_entry(step.entry);
  if (!entry) return fail(std::move(entry));
  if (Result<> writable = check_writable(step.inode); !writable) return fail(std::move(writable));
  if (Result<> linked = link_entry(names_, step.inode, entry->place(), time_ms_); !linked)
    return fail(std::move(linked));
  if (names_.inode(step.inode)->is_regular() && announces(step)) update_.events.completed_as(entry->path, step.inode);
  return bus::MountApply::StepResult{.inode = step.inode};
}

MountBatch::Applied MountBatch::remove(const Step& step) {
  Result<Entry> entry = find_entry(step.entry);
  if (!entry) return fail(std::move(entry));
  if (entry->inode.value == 0) return fail(Code::not_found, "{} does not exist", entry->path);
  const Inode& old = *names_.inode(entry->inode);
  const bool is_directory = old.type == FileType::directory;
  if (is_directory && step.type != FileType::directory)
    return fail(Code::is_a_directory, "{} is a directory", entry->path);
  if (!is_directory && step.type == FileType::directory)
    return fail(Code::not_a_directory, "{} is not a directory", entry->path);
  if (is_directory && old.size > 0) return fail(Code::not_empty, "{} is not empty", entry->path);
  TrashPeriod kept = is_directory ? TrashPeriod() : trash_period(step, *entry);
  // An undelete creates missing directories, so the trash keeps only those that would come back differently.
  if (is_directory && update_.rules().keeps_directory_rules) {
    if (has_own_rules(update_.state, entry->inode)) {
      kept = update_.trash_period_of(entry->inode, update_.trash_period(entry->directory, op_.keep), op_.keep);
    } else if (!has_inherited_access(names_, entry->inode)) {
      kept = trash_period(step, *entry);
    }
  }
  for (const InodeId gone : discard_entry(names_, entry->place(), kept, time_ms_).files)
    (void)update_.drop_chunks(gone, 0);
  return bus::MountApply::StepResult{.inode = entry->inode};
}

MountBatch::Applied MountBatch::rename(const Step& step) {
  Result<Entry> from = find_entry(step.entry);
  if (!from) return fail(std::move(from));
  Result<Entry> to = find_entry(step.to);
  if (!to) return fail(std::move(to));
  if (from->inode.value == 0) return fail(Code::not_found, "{} does not exist", from->path);
  const bool replaces = to->inode.value != 0;
  if (replaces && (step.flags & Step::kNoReplace) != 0)
    return fail(Code::already_exists, "{} exists already", to->path);
  if (from->inode == to->inode) return bus::MountApply::StepResult{.inode = from->inode, .replaced = to->inode};
  if (Result<> possible = check_move(*from, *to); !possible) return fail(std::move(possible));
  if ((step.flags & Step::kExchange) != 0) return exchange(*from, *to);

  Result<NamedInode> renamed =
      rename_entry(names_, from->place(), to->place(), {true, trash_period(step, *to)}, time_ms_);
  if (!renamed) return fail(std::move(renamed));
  for (const InodeId gone : renamed->dropped) (void)update_.drop_chunks(gone, 0);
  if (names_.inode(from->inode)->is_regular() && announces(step)) update_.events.completed_as(to->path, from->inode);
  return bus::MountApply::StepResult{.inode = from->inode, .replaced = to->inode};
}

MountBatch::Applied MountBatch::exchange(const Entry& one, const Entry& other) {
  if (other.inode.value == 0) return fail(Code::not_found, "{} does not exist", other.path);
  if (Result<> possible = check_move(other, one); !possible) return fail(std::move(possible));
  if (Result<> done = exchange_entries(names_, one.place(), other.place(), time_ms_); !done)
    return fail(std::move(done));
  return bus::MountApply::StepResult{.inode = one.inode, .replaced = other.inode};
}

Result<> MountBatch::check_move(const Entry& from, const Entry& to) const {
  if (names_.is_within(to.directory, from.inode))
    return fail(Code::invalid_argument, "{} cannot be moved into itself ({})", from.path, to.path);
  Result<> fits = check_path_lengths(names_, from.inode, from.path, to.path, kDeepPathMax);
  if (!fits) fits.error().code = Code::too_large;
  return fits;
}

bool MountBatch::announces(const Step& step) const {
  if ((step.flags & (Step::kFinished | Step::kUnfinished)) != 0 && update_.rules().announces_by_flags)
    return (step.flags & Step::kFinished) != 0;
  return step.kind == Step::Kind::link || (step.flags & Step::kNoReplace) == 0;
}

TrashPeriod MountBatch::trash_period(const Step& step, const Entry& entry) const {
  const std::uint32_t flags = entry.inode == step.inode ? step.flags : 0;
  return update_.trash_period(entry.directory, (flags & Step::kTemporary) != 0 ? 0 : op_.keep);
}

}  // namespace gfs::master
