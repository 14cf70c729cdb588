#include "master/state/expiry/expirable.h"

#include <algorithm>
#include <ranges>

#include "base/mutant.h"
#include "bus/messages/client/object.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/xattrs.h"

namespace gfs::master {

namespace {

// The master does not know when a client other than a mount has gone.
constexpr WallMs kOpenWithoutSession = 24ll * 3600 * 1000;
// Nobody closes a log, and its growth is reported up to a minute late.
constexpr WallMs kOpenAfterAppend = 150'000;

bool has_group(const auto& groups, InodeId inode) {
  const auto first = groups.all().lower_bound({inode, {}});
  return first != groups.all().end() && first->first.first == inode;
}

}  // namespace

InodeId expiry_holder(const MasterState& state, InodeId directory) {
  const Namespace& names = state.names();
  if (state.expiry().all().empty() || !is_live(names, directory) || names.is_in_snapshot(directory)) return {};
  for (InodeId at = directory; true; at = names.inode(at)->parent) {
    if (state.expiry().find(at) != nullptr) return at;
    if (at == Namespace::kRoot || is_own_entry(entry_name(names, at))) return {};
  }
}

bool is_under_rule(const MasterState& state, InodeId holder, InodeId name) {
  const InodeId parent = state.names().inode(name)->parent;
  return parent.value != 0 && expiry_holder(state, parent) == holder && !is_own_entry(entry_name(state.names(), name));
}

InodeId name_under_rule(const MasterState& state, InodeId holder, InodeId file) {
  const Namespace& names = state.names();
  const Inode* inode = names.inode(file);
  if (inode == nullptr || inode->type == FileType::directory || names.resolve(file) != file) return {};
  for (const InodeId name : names.names_of(file)) {
    if (is_under_rule(state, holder, name)) return name;
  }
  return {};
}

WallMs ages_from(const Namespace& names, InodeId name, const ExpiryRule& rule) {
  const Inode& file = *names.inode(names.resolve(name));
  if (MUTANT("expiry_by_mtime")) return file.mtime;
  WallMs from = file.written != 0 ? file.written : rule.since;
  for (const Inode* at = names.inode(names.inode(name)->parent); at != nullptr; at = names.inode(at->parent))
    from = std::max<WallMs>(from, at->written);
  return from;
}

bool is_in_use(const MasterState& state, InodeId file, WallMs now) {
  if (MUTANT("open_file_expires")) return false;
  if (!state.mounts().holders(file).empty() || has_group(state.groups(), file)) return true;
  const Inode& inode = *state.names().inode(file);
  if (inode.appends) return now - inode.written < kOpenAfterAppend;
  if (!inode.incomplete) return false;
  if (inode.writer == 0) return now - inode.written < kOpenWithoutSession;
  const auto is_writer = [&inode](std::uint64_t mount) { return Inode::writer_of(mount) == inode.writer; };
  return std::ranges::any_of(std::views::keys(state.mounts().all()), is_writer);
}

bool has_running_job(const MasterState& state, InodeId name, WallMs now) {
  if (state.directory_groups().all().empty()) return false;
  const Namespace& names = state.names();
  for (InodeId at = names.inode(name)->parent; at.value != 0; at = names.inode(at)->parent) {
    for (const auto& [key, group] : state.directory_groups().of(at)) {
      const auto job = group.jobs().find(names.resolve(name));
      if (job != group.jobs().end() && !job->second.member.nil() && job->second.until > now) return true;
    }
  }
  return false;
}

bool has_own_rules(const MasterState& state, InodeId directory) {
  const Namespace& names = state.names();
  return state.expiry().find(directory) != nullptr || names.policies().find(directory) != nullptr ||
         names.retention().rule(directory) != nullptr || state.work().sources().contains(directory);
}

bool is_referenced(const MasterState& state, InodeId directory) {
  const Namespace& names = state.names();
  if (has_own_rules(state, directory) || has_group(state.directory_groups(), directory)) return true;
  for (const InodeId root : {directory, names.inode(directory)->parent}) {
    if (!find_xattr(names, root, bus::kBucketsXattr).empty()) return true;
  }
  const std::string path = names.path_of(directory), below = path + "/";
  const auto names_it = [&](const auto& one) { return one.path == path || one.path.starts_with(below); };
  return std::ranges::any_of(std::views::values(state.keys().all()), names_it) ||
         std::ranges::any_of(std::views::values(state.mounts().all()), names_it) ||
         std::ranges::any_of(std::views::values(state.cursors().all()), names_it) ||
         std::ranges::any_of(std::views::keys(state.schedules().all()), names_it);
}

bool awaits_upload(const Namespace& names, InodeId directory) {
  const std::string path = names.path_of(directory);
  bool found = false;
  names.unfinished().walk(0, {}, [&](const UnfinishedFile& upload) { return !(found = is_in(path, upload.path)); });
  return found;
}

}  // namespace gfs::master
