// The steps of a MountBatch that concern an inode, under whichever names it has.
#include <algorithm>
#include <utility>

#include "bus/messages/client/master.h"
#include "master/state/mounts/inode_records.h"
#include "master/state/mounts/mount_batch.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/removal.h"
#include "master/state/namespace/rules.h"
#include "master/state/namespace/uploads.h"
#include "master/state/namespace/xattrs.h"

namespace gfs::master {

MountBatch::Applied MountBatch::set(const Step& step) {
  if (Result<> writable = check_writable(step.inode); !writable) return fail(std::move(writable));
  if ((step.flags & Step::kWritten) != 0) {
    Result<const Inode*> file = names_.file(step.inode);
    if (!file) return fail(std::move(file));
    if (step.size > update_.state.size_max())
      return fail(Code::too_large, "{} bytes: a file has at most {}", step.size, update_.state.size_max());
    const std::uint64_t before = (*file)->size;
    // Bytes that were written were checked when their chunk was allocated.
    const bool reserves = step.offset == bus::SetSize::kNowhere;
    if (reserves && !update_.rules().counts_holes) {
      if (Result<> room = check_growth(names_, step.inode, before, step.size); !room) return fail(std::move(room));
    }
    touch(step.inode);
    if (reserves) update_.prepare_extension(step.inode, step.size);
    if (reserves && step.size > before && names_.inode(step.inode)->appends && update_.rules().marks_unpadded_reserves)
      names_.inodes().change(step.inode)->unpadded = true;
    // A mount announces a rewrite by a claim. Without one, a primary or a snapshot may have logged these bytes first.
    update_.resize_written(step.inode, std::max(before, step.size), step.offset < before,
                           StateUpdate::Content::revised);
  }
  // An announcement alone must not change the ctime: programs take that for a change of the file.
  const bool only_announces = step.flags == Step::kComplete && step.attributes == bus::Attributes() &&
                              step.atime_ns == bus::InodeRecord::kNoTime;
  if (!only_announces) {
    set_given_attributes(step.inode, step);
    update_.events.changed(step.inode, "attributes");
  }
  note_progress(step);
  return bus::MountApply::StepResult{.inode = step.inode};
}

MountBatch::Applied MountBatch::store(const Step& step) {
  const InodeId file = step.inode;
  if (Result<> writable = check_writable(file); !writable) return fail(std::move(writable));
  if (Result<> unchanged = check_base(step); !unchanged) return fail(std::move(unchanged));
  Result<ChunkHandle> pack;
  if (step.size > 0) pack = find_open_pack(update_.state, step.pack, {step.offset, step.size}, names_.name_of(file));
  if (!pack) return fail(std::move(pack));
  if (Result<> room = check_growth(names_, file, step.base_size - names_.holes().of(file), step.size); !room)
    return fail(std::move(room));

  touch(file);
  names_.change(file)->chunks = 0;
  // The old pack is released last, because the new part may be in it.
  (void)update_.chunks.drop(file, 0);
  if (step.size > 0) {
    give_part(update_, file, *pack, {step.offset, step.size});
    note_packed(names_, step.pack, 1);
  }
  if (step.base_pack.value != 0 && step.base_pack != *pack) {
    if (const std::optional<Pack> old = names_.packs().find(update_.chunks.find(step.base_pack)->inode))
      update_.tables.pack_holds.note_move(old->inode, old->begun, update_.now);
    update_.release_pack(step.base_pack);
  }
  const bool extends = (step.flags & Step::kExtends) != 0 && step.size >= step.base_size;
  update_.resize_written(file, step.size, step.base_size > 0,
                         extends ? StateUpdate::Content::grown : StateUpdate::Content::rewritten);
  update_.recount_holes(file);
  if (step.size < step.base_size) update_.tables.groups.cut(file, step.size, update_.state.index());
  set_given_attributes(file, step);
  if (step.base_size == 0 && step.size == 0) update_.events.changed(file, "attributes");
  note_progress(step);
  return bus::MountApply::StepResult{.inode = file};
}

void MountBatch::note_progress(const Step& step) {
  if (!names_.inode(step.inode)->is_regular()) return;
  const bool is_conditional = step.flags == Step::kComplete && step.offset == Step::kIfLastWriter;
  if (is_conditional && update_.tables.claims.has_other_last_writer(step.inode, op_.mount)) {
    update_.end_claim(step.inode, op_.mount);
  } else if ((step.flags & Step::kComplete) != 0) {
    update_.complete_file(step.inode);
  } else if ((step.flags & Step::kUnfinished) != 0) {
    update_.begin_writing(step.inode);
  }
}

Result<> MountBatch::check_base(const Step& step) const {
  Result<const Inode*> file = names_.file(step.inode);
  if (!file) return fail(std::move(file));
  const std::optional<ChunkPart> part = packed_content(update_.state, step.inode);
  const bool same_place = part ? update_.chunks.at(step.inode, 0) == step.base_pack && part->offset == step.base_offset
                               : step.base_pack.value == 0 && update_.chunks.end(step.inode) == 0;
  if (same_place && (*file)->size == step.base_size && !(*file)->appends) return {};
  return fail(Code::conflict, "{} has changed since it was read", names_.name_of(step.inode));
}

MountBatch::Applied MountBatch::keep(const Step& step) {
  Result<> kept = check_reachable(step.inode);
  if (kept) kept = keep_removed(names_, step.inode, update_.now, update_.now + Step::kKeepMs);
  if (!kept) return fail(std::move(kept));
  return bus::MountApply::StepResult{.inode = step.inode};
}

MountBatch::Applied MountBatch::claim(const Step& step) {
  const ClaimFileOp op{
      {step.inode, op_.mount, step.offset, (step.flags & Step::kMustExist) != 0, (step.flags & Step::kRemove) != 0}};
  if (Result<> writable = check_writable(step.inode); !writable && !op.request.closing)
    return fail(std::move(writable));
  if (const Decision claimed = apply_op(update_, op); !claimed.ok()) return fail(claimed.error());
  return bus::MountApply::StepResult{.inode = step.inode};
}

MountBatch::Applied MountBatch::lock(const Step& step) {
  const bool wants_token = (step.flags & Step::kToken) != 0;
  // A session can always return a token or give up its locks, even if the file is gone or out of its reach by now.
  const bool gives_back =
      !wants_token && (step.locks.empty() || update_.tables.mounts.has_token(op_.mount, step.inode));
  Result<> allowed = check_locks(step.locks);
  if (allowed && !gives_back) allowed = check_reachable(step.inode);
  if (!allowed) return fail(std::move(allowed));
  Result<bool> token = update_.tables.mounts.lock(op_.mount, step.inode, step.locks, wants_token, !op_.limit.empty());
  if (!token) return fail(std::move(token));
  return bus::MountApply::StepResult{.inode = step.inode, .token = *token};
}

MountBatch::Applied MountBatch::set_xattr(const Step& step) {
  if (Result<> writable = check_writable(step.inode); !writable) return fail(std::move(writable));
  const std::string& name = step.entry.name;
  if (name.empty() || name.size() > kComponentMax || name.contains('\0'))
    return fail(Code::invalid_argument, "the name of an extended attribute has 1 to {} bytes, and no NUL",
                kComponentMax);
  Result<Xattrs> xattrs = read_xattrs(names_, step.inode);
  if (!xattrs) return fail(std::move(xattrs));
  const bool exists = xattrs->erase(name) > 0;
  if (exists && (step.flags & Step::kNoReplace) != 0)
    return fail(Code::already_exists, "{} already has the attribute {}", names_.name_of(step.inode), name);
  if (!exists && (step.flags & (Step::kMustExist | Step::kRemove)) != 0)
    return fail(Code::missing_data, "{} has no attribute {}", names_.name_of(step.inode), name);
  if ((step.flags & Step::kRemove) == 0) xattrs->emplace(name, step.target);
  if (Result<> written = write_xattrs(names_, step.inode, *xattrs); !written) return fail(std::move(written));
  update_.events.changed(step.inode, "attributes");
  return bus::MountApply::StepResult{.inode = step.inode};
}

}  // namespace gfs::master
