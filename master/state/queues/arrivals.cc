#include "master/state/queues/arrivals.h"

#include <algorithm>
#include <vector>

#include "base/mutant.h"
#include "bus/messages/client/inode.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

NamePlace place_of_entry(const Namespace& names, InodeId name) {
  const InodeId parent = names.inode(name)->parent;
  return {parent, parent.value == 0 ? std::string_view() : entry_name(names, name)};
}

// Whether the group covers a file at this place, or looks into a directory there.
bool covers_place(const Namespace& names, InodeId top, const DirectoryGroup& group, NamePlace at, InodeId name) {
  if (names.inode(name)->type != FileType::directory && !admits_file(group.rules(), at.name)) return false;
  for (; at.parent.value != 0 && admits_directory(group.rules(), at.name); at = place_of_entry(names, at.parent)) {
    if (at.parent == top) return true;
  }
  return false;
}

bool covers_entry(const Namespace& names, InodeId top, const DirectoryGroup& group, InodeId name) {
  return covers_place(names, top, group, place_of_entry(names, name), name);
}

// Whether a hard link outside the tree at `head` makes the group cover the file.
bool is_covered_outside(const Namespace& names, InodeId top, const DirectoryGroup& group, InodeId file, InodeId head) {
  if (names.further_names().of(file).empty()) return false;
  return std::ranges::any_of(names.names_of(file), [&](InodeId name) {
    return !entry_is_within(names, name, head) && covers_entry(names, top, group, name);
  });
}

}  // namespace

void walk_covered(const Namespace& names, const DirectoryGroup& group, InodeId head,
                  const std::function<void(InodeId file, const Inode& inode)>& visit) {
  std::vector<InodeId> directories;
  const auto look_at = [&](InodeId id, std::string_view name) {
    const Inode& inode = *names.inode(id);
    if (inode.type == FileType::directory) directories.push_back(id);
    if (inode.is_regular() && (name.empty() || admits_file(group.rules(), name))) visit(id, inode);
  };
  look_at(names.resolve(head), {});
  while (!directories.empty()) {
    const InodeId directory = directories.back();
    directories.pop_back();
    names.list(directory, {}, [&](std::string_view name, InodeId id) {
      if (admits_directory(group.rules(), name)) look_at(id, name);
      return true;
    });
  }
}

void Arrivals::note_added(InodeId name) { note_moved(name, {}); }

std::vector<InodeId> Arrivals::note_moved(InodeId name, const NamePlace& from) {
  std::vector<InodeId> logs;
  each_group_above(names_.inode(name)->parent, [&](InodeId top, DirectoryGroup& group) {
    const bool was_covered = covers_place(names_, top, group, from, name) && !MUTANT("rename_repeats_job");
    if (!was_covered && covers_entry(names_, top, group, name)) enter(top, group, name, logs);
  });
  each_group_above(from.parent, [&](InodeId top, DirectoryGroup& group) {
    if (covers_place(names_, top, group, from, name) && !covers_entry(names_, top, group, name))
      leave(top, group, name);
  });
  return logs;
}

void Arrivals::note_leaving(InodeId name) {
  each_group_above(names_.inode(name)->parent, [&](InodeId top, DirectoryGroup& group) {
    if (covers_entry(names_, top, group, name)) leave(top, group, name);
  });
}

std::vector<std::string> Arrivals::note_expiring(InodeId name) {
  const InodeId file = names_.resolve(name);
  std::vector<std::string> missed;
  for (InodeId top = names_.inode(name)->parent; top.value != 0; top = names_.inode(top)->parent) {
    for (auto& [key, group] : groups_.of(top)) {
      if (!is_covered_outside(names_, top, group, file, name) && group.note_expiring(file))
        missed.push_back(key.second);
    }
  }
  return missed;
}

void Arrivals::note_complete(InodeId file) {
  each_group_covering(file, [&](InodeId, DirectoryGroup& group) {
    if (!group.settles()) group.add(file, now_, stamp_);
    set_due(group, file, now_);
  });
}

void Arrivals::note_incomplete(InodeId file) {
  each_group_covering(file, [&](InodeId, DirectoryGroup& group) {
    if (group.settles()) return offer(group, file);
    group.withdraw(file, stamp_ != 0);
    leave_out(group, file);
  });
}

void Arrivals::note_changed(InodeId file) {
  each_group_covering(file, [&](InodeId, DirectoryGroup& group) {
    if (names_.inode(file)->appends && MUTANT("append_goes_unnoticed")) return;
    group.settles() ? offer(group, file) : leave_out(group, file);
  });
}

void Arrivals::note_claims_changed(InodeId file) {
  each_group_covering(file, [&](InodeId, DirectoryGroup& group) { set_due(group, file, now_); });
}

void Arrivals::offer(DirectoryGroup& group, InodeId file, WallMs written) {
  const Inode& inode = *names_.inode(file);
  if (inode.incomplete && !group.settles()) return leave_out(group, file);
  group.add(file, now_, stamp_, written);
  set_due(group, file, inode.written);
}

void Arrivals::set_due(DirectoryGroup& group, InodeId file, WallMs quiet_since) {
  if (!group.settles()) return;
  // Its writer may have opened it before it was watched.
  if (const Inode& inode = *names_.inode(file); inode.incomplete && !inode.appends)
    quiet_since = std::max<WallMs>(quiet_since, inode.written + bus::ClaimFile::kLastsMs);
  const bool is_open = claims_ != nullptr && claims_->since(file) && !MUTANT("open_file_settles");
  group.set_due(file, is_open ? SettlingFiles::kNever : quiet_since + group.rules().settle_ms, now_);
}

void Arrivals::leave_out(DirectoryGroup& group, InodeId file) {
  using enum DirectoryGroup::Mark;
  const Inode& inode = *names_.inode(file);
  if (stamp_ != 0) group.leave_out(file, inode.incomplete && !inode.appends ? unclosed : appended, now_);
}

void Arrivals::add_existing(InodeId directory, DirectoryGroup& group) {
  walk_covered(names_, group, directory, [&](InodeId file, const Inode&) { offer(group, file); });
}

void Arrivals::each_group_above(InodeId directory, const VisitGroup& visit) {
  if (groups_.all().empty()) return;
  for (; directory.value != 0; directory = names_.inode(directory)->parent) {
    for (auto& [key, group] : groups_.of(directory)) visit(directory, group);
  }
}

void Arrivals::each_group_covering(InodeId file, const VisitGroup& visit) {
  if (groups_.all().empty()) return;
  for (const InodeId name : names_.names_of(file)) {
    each_group_above(names_.inode(name)->parent, [&](InodeId top, DirectoryGroup& group) {
      if (covers_entry(names_, top, group, name)) visit(top, group);
    });
  }
}

void Arrivals::enter(InodeId top, DirectoryGroup& group, InodeId name, std::vector<InodeId>& logs) {
  if (MUTANT("moved_directory_gives_no_jobs") && names_.inode(name)->type == FileType::directory) return;
  walk_covered(names_, group, name, [&](InodeId file, const Inode& inode) {
    if (inode.incomplete && inode.appends && !group.settles()) logs.push_back(file);
    if (!is_covered_outside(names_, top, group, file, name)) offer(group, file, inode.written);
  });
}

void Arrivals::leave(InodeId top, DirectoryGroup& group, InodeId name) {
  if (group.knows_no_file()) return;
  walk_covered(names_, group, name, [&](InodeId file, const Inode&) {
    if (!is_covered_outside(names_, top, group, file, name)) group.withdraw(file);
  });
}

std::string covered_path(const Namespace& names, InodeId top, const DirectoryGroup& group, InodeId file) {
  if (names.inode(file) == nullptr) return {};
  for (const InodeId name : names.names_of(file)) {
    if (covers_entry(names, top, group, name)) return entry_path(names, name);
  }
  return {};
}

void each_covering(const Namespace& names, const DirectoryGroups& groups, InodeId file, const VisitCovering& visit) {
  if (groups.all().empty()) return;
  for (const InodeId name : names.names_of(file)) {
    for (InodeId top = names.inode(name)->parent; top.value != 0; top = names.inode(top)->parent) {
      for (const auto& [key, group] : groups.of(top)) {
        if (covers_entry(names, top, group, name)) visit(group, name);
      }
    }
  }
}

// Any name counts, because a writer may rename its file to a matching one before it closes it.
bool is_watched(const Namespace& names, const DirectoryGroups& groups, InodeId file) {
  if (groups.all().empty()) return false;
  const auto watches = [](const auto& one) { return one.second.settles() || one.second.members().remove; };
  for (const InodeId name : names.names_of(file)) {
    for (InodeId top = names.inode(name)->parent; top.value != 0; top = names.inode(top)->parent) {
      if (std::ranges::any_of(groups.of(top), watches)) return true;
    }
  }
  return false;
}

}  // namespace gfs::master
