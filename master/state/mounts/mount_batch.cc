#include "master/state/mounts/mount_batch.h"

#include <algorithm>
#include <utility>

#include "master/state/mounts/inode_records.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

// A ctime never goes back, so a mount whose estimate of the time is wrong must not move it far ahead.
constexpr std::int64_t kStepAheadMaxNs = 60'000 * kNsPerMs;
constexpr std::size_t kResultTextMax = 300;  // the session stores the results

std::int64_t ctime_of(const Namespace& names, InodeId id) {
  const Inode* inode = names.inode(id);
  return inode != nullptr ? inode->ctime_ns : 0;
}

}  // namespace

BatchOutcome MountBatch::apply() && {
  update_.mount = op_.mount;
  for (const Step& step : op_.steps) {
    const std::int64_t latest = std::min(update_.shown_ns() + kStepAheadMaxNs, MasterState::kShownMax * kNsPerMs);
    time_ns_ = step.time_ns > 0 ? std::min(step.time_ns, latest) : update_.shown_ns();
    time_ms_ = time_ns_ / kNsPerMs;
    names_.set_clock(time_ns_);
    const std::int64_t ctime_before = ctime_of(names_, step.inode);
    Applied applied = apply_step(step);
    // A step counts as one change, so the ctime stays the one that the mount has already shown.
    if (ctime_of(names_, step.inode) > std::max(ctime_before, time_ns_))
      names_.inodes().change(step.inode)->ctime_ns = std::max(ctime_before + 1, time_ns_);
    if (applied) {
      outcome_.results.push_back(*std::move(applied));
      continue;
    }
    const Error& error = applied.error();
    if (error.code == Code::quota_exceeded) {
      const bus::DirectoryEntry& entry = step.kind == Step::Kind::rename ? step.to : step.entry;
      const bool of_file = step.kind == Step::Kind::store;
      const std::string path =
          of_file ? names_.path_of(step.inode) : join_path(names_.path_of(entry.directory), entry.name);
      update_.events.add("quota.exceeded", path, of_file ? step.inode : InodeId{}).reason =
          error.message.substr(0, kPathMax);
    }
    std::string text = error.message;
    if (text.size() > kResultTextMax) text.replace(0, text.size() - kResultTextMax, "...");  // the reason is at the end
    outcome_.results.push_back({.code = static_cast<std::uint16_t>(error.code), .text = std::move(text)});
  }
  update_.events.attribute_to(op_.mount, op_.key);
  return std::move(outcome_);
}

MountBatch::Applied MountBatch::apply_step(const Step& step) {
  if (Result<> valid = check_attributes(step.attributes); !valid) return fail(std::move(valid));
  switch (step.kind) {
    case Step::Kind::create:
      return create(step);
    case Step::Kind::link:
      return link(step);
    case Step::Kind::remove:
      return remove(step);
    case Step::Kind::rename:
      return rename(step);
    case Step::Kind::set:
      return set(step);
    case Step::Kind::store:
      return store(step);
    case Step::Kind::keep:
      return keep(step);
    case Step::Kind::lock:
      return lock(step);
    case Step::Kind::xattr:
      return set_xattr(step);
    case Step::Kind::claim:
      if (update_.rules().has_versions) return claim(step);
  }
  return fail(Code::invalid_argument, "the kind {} of a step is unknown", static_cast<int>(step.kind));
}

Result<> MountBatch::check_reachable(InodeId id) const {
  Result<> visible = check_visible(names_, id, op_.limit);
  if (!visible && visible.error().code == Code::not_found) visible.error().code = Code::stale_version;
  return visible;
}

Result<> MountBatch::check_writable(InodeId id) const {
  if (Result<> reachable = check_reachable(id); !reachable) return reachable;
  Result<> changeable = names_.check_changeable(id);
  if (!changeable) changeable.error().code = names_.is_barred(id) ? Code::stale_version : Code::read_only;
  return changeable;
}

Result<MountBatch::Entry> MountBatch::find_entry(const bus::DirectoryEntry& entry) const {
  if (Result<> valid = check_component(entry.name); !valid) return fail(std::move(valid));
  if (Result<> writable = check_writable(entry.directory); !writable) return fail(std::move(writable));
  if (names_.inode(entry.directory)->type != FileType::directory)
    return fail(Code::not_a_directory, "{} is not a directory", names_.name_of(entry.directory));
  const std::string above = names_.path_of(entry.directory);
  if (above.empty()) return fail(Code::stale_version, "directory {} was removed", entry.directory);
  Entry found{entry.directory, entry.name, join_path(above, entry.name), names_.child(entry.directory, entry.name)};
  if (found.inode.value == 0 && found.path.size() > kDeepPathMax)
    return fail(Code::too_large, "the path would have {} bytes, and the limit is {}", found.path.size(), kDeepPathMax);
  if (found.inode.value != 0 && found.inode == names_.snapshots().directory())
    return fail(Code::read_only, "{} holds the snapshots, which are read-only", found.path);
  return found;
}

void MountBatch::touch(InodeId id) {
  Inode* inode = names_.change(id);
  inode->touch(time_ms_);
  inode->mtime_ns = static_cast<std::uint32_t>(time_ns_ % kNsPerMs);
}

void MountBatch::set_given_attributes(InodeId id, const Step& step) {
  set_attributes(names_, id, step.attributes);
  if (step.atime_ns == bus::InodeRecord::kNoTime) return;
  Inode* inode = names_.change(id);
  inode->has_atime = true;
  inode->atime_ns = step.atime_ns;
}

}  // namespace gfs::master
