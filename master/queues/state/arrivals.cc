#include "master/queues/state/arrivals.h"

#include <fnmatch.h>

#include <algorithm>
#include <clocale>
#include <vector>

#include "base/mutant.h"
#include "master/namespace/path.h"

namespace gfs::master {

namespace {

// All masters must decide alike, whatever locale their process has.
bool matches_pattern(const DirectoryGroup& group, std::string_view name) {
  if (group.match().empty()) return true;
  static const auto kBytewise = newlocale(LC_ALL_MASK, "C", nullptr);
  auto* const before = uselocale(kBytewise);
  const bool matches = fnmatch(group.match().c_str(), std::string(name).c_str(), 0) == 0;
  uselocale(before);
  return matches;
}

NamePlace place_of_entry(const Namespace& names, InodeId name) {
  const InodeId parent = names.inode(name)->parent;
  return {parent, parent.value == 0 ? std::string_view() : entry_name(names, name)};
}

// Whether the group covers a file at this place, or looks into a directory there.
bool covers_place(const Namespace& names, InodeId top, const DirectoryGroup& group, NamePlace at, InodeId name) {
  if (names.inode(name)->type != FileType::directory && !matches_pattern(group, at.name)) return false;
  for (; at.parent.value != 0 && !at.name.starts_with('.'); at = place_of_entry(names, at.parent)) {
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

// Visits the files that the group covers at or below `head`, given that it covers the place of `head`.
void walk_covered(const Namespace& names, const DirectoryGroup& group, InodeId head,
                  const std::function<void(InodeId file, const Inode& inode)>& visit) {
  std::vector<InodeId> directories;
  const auto look_at = [&](InodeId id, std::string_view name) {
    const Inode& inode = *names.inode(id);
    if (inode.type == FileType::directory) directories.push_back(id);
    if (inode.is_regular() && (name.empty() || matches_pattern(group, name))) visit(id, inode);
  };
  look_at(names.resolve(head), {});
  while (!directories.empty()) {
    const InodeId directory = directories.back();
    directories.pop_back();
    names.list(directory, {}, [&](std::string_view name, InodeId id) {
      if (!name.starts_with('.')) look_at(id, name);
      return true;
    });
  }
}

}  // namespace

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
  each_group_covering(file, [&](InodeId, DirectoryGroup& group) { group.add(file, now_, stamp_); });
}

void Arrivals::note_incomplete(InodeId file) {
  each_group_covering(file, [&](InodeId, DirectoryGroup& group) { group.withdraw(file, stamp_ != 0); });
}

void Arrivals::add_existing(InodeId directory, DirectoryGroup& group) {
  walk_covered(names_, group, directory, [&](InodeId file, const Inode& inode) {
    if (!inode.incomplete) group.add(file, now_, stamp_);
  });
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
    if (inode.incomplete && inode.appends) logs.push_back(file);
    if (!inode.incomplete && !is_covered_outside(names_, top, group, file, name))
      group.add(file, now_, stamp_, inode.written);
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

Result<> check_match_pattern(std::string_view pattern) {
  if (pattern.size() > kComponentMax || pattern.contains('\0'))
    return fail(Code::invalid_argument, "a pattern has at most {} bytes, and no NUL", kComponentMax);
  if (pattern.contains('/'))
    return fail(Code::invalid_argument, "the pattern {} has a slash, but is compared with file names, not paths",
                pattern);
  if (pattern.starts_with('.'))
    return fail(Code::invalid_argument, "the pattern {} begins with a dot, and such names are never jobs", pattern);
  if (const std::size_t brace = pattern.find('{'); brace != pattern.npos && pattern.find(',', brace) != pattern.npos)
    return fail(Code::invalid_argument, "the pattern {} has a list in braces, but only *, ? and [] are supported",
                pattern);
  return {};
}

}  // namespace gfs::master
