#include "base/runtime/control_group.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string_view>

#include "base/disk/mount_table.h"

namespace gfs {

namespace {

bool lists_memory(const std::string& list) { return ("," + list + ",").contains(",memory,"); }

// Returns the process's group in the hierarchy that the mount shows, unless that has no memory limits.
std::optional<std::filesystem::path> group_in(const MountEntry& mount, const std::string& process) {
  const bool is_unified = mount.type == "cgroup2";
  if (!is_unified && !(mount.type == "cgroup" && lists_memory(mount.options))) return std::nullopt;
  std::ifstream lines(process + "/cgroup");
  for (std::string id, controllers, group;
       std::getline(lines, id, ':') && std::getline(lines, controllers, ':') && std::getline(lines, group);) {
    if (is_unified ? id == "0" : lists_memory(controllers)) return group;
  }
  return std::nullopt;
}

bool has_this_process(const std::filesystem::path& group) {
  std::ifstream members(group / "cgroup.procs");
  for (pid_t member = 0; members >> member;) {
    if (member == ::getpid()) return true;
  }
  return false;
}

// Finds this process's group, of whose path below `top` the first `unknown` names are not known.
std::optional<std::filesystem::path> search_group(const std::filesystem::path& top, std::size_t unknown,
                                                  const std::filesystem::path& rest) {
  if (unknown == 0) return has_this_process(top / rest) ? std::optional(top / rest) : std::nullopt;
  std::error_code error, gone;
  for (std::filesystem::directory_iterator at(top, error), end; !error && at != end; at.increment(error)) {
    if (!at->is_directory(gone)) continue;
    if (std::optional<std::filesystem::path> found = search_group(at->path(), unknown - 1, rest)) return found;
  }
  return std::nullopt;
}

// Both the group and the mount's root are relative to the cgroup namespace. A mount from outside it has a root such as
// "/../..", and a container without a namespace gets a mount of only its own group.
std::optional<std::filesystem::path> directory_of_group(const MountEntry& mount, const std::filesystem::path& group) {
  const std::filesystem::path root = mount.root;
  const auto [root_rest, group_rest] = std::ranges::mismatch(root, group);
  std::filesystem::path below;
  for (auto name = group_rest; name != group.end(); ++name) below /= *name;
  const auto is_up = [](const std::filesystem::path& name) { return name == ".."; };
  if (std::ranges::any_of(below, is_up) || !std::all_of(root_rest, root.end(), is_up)) return std::nullopt;
  const auto unknown = static_cast<std::size_t>(std::distance(root_rest, root.end()));
  return unknown == 0 ? mount.point / below : search_group(mount.point, unknown, below);
}

std::uint64_t limit_of_group(const std::filesystem::path& group) {
  std::uint64_t least = UINT64_MAX;
  for (const char* name : {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
    if (std::uint64_t limit = 0; std::ifstream(group / name) >> limit) least = std::min(least, limit);
  }
  return least;
}

// Version 1 reports the lowest limit of all ancestors, including those that are not mounted.
std::uint64_t inherited_limit(const std::filesystem::path& group) {
  std::ifstream statistics(group / "memory.stat");
  std::string name;
  for (std::uint64_t value = 0; statistics >> name >> value;) {
    if (name == "hierarchical_memory_limit") return value;
  }
  return UINT64_MAX;
}

}  // namespace

std::uint64_t control_group_memory_limit(const std::string& process) {
  std::uint64_t least = UINT64_MAX;
  for (const MountEntry& mount : read_mount_table(process + "/mountinfo")) {
    const std::optional<std::filesystem::path> group = group_in(mount, process);
    const std::optional<std::filesystem::path> own = group ? directory_of_group(mount, *group) : std::nullopt;
    if (!own) continue;
    if (mount.type == "cgroup") least = std::min(least, inherited_limit(*own));
    std::filesystem::path ancestor = mount.point;
    least = std::min(least, limit_of_group(ancestor));
    for (const std::filesystem::path& name : own->lexically_relative(mount.point))
      least = std::min(least, limit_of_group(ancestor /= name));
  }
  return least;
}

}  // namespace gfs
