#include "master/files/events/event_filter.h"

#include <algorithm>
#include <string_view>

#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

constexpr std::size_t kKindsMax = 64;

bool matches_path(std::string_view wanted, const bus::Event& event) {
  if (wanted.empty()) return true;
  const bool of_tree = is_of_tree(event.kind);
  for (const std::string_view path : {std::string_view(event.path), std::string_view(event.target)}) {
    if (path.empty()) continue;
    if (is_in(wanted, path) || (of_tree && (path == "/" || is_in(path, wanted)))) return true;
  }
  return false;
}

}  // namespace

bool matches_kind(const std::vector<std::string>& wanted, std::string_view kind) {
  return wanted.empty() || std::ranges::any_of(wanted, [kind](const std::string& one) {
           return one.ends_with('.') ? kind.starts_with(one) : kind == one;
         });
}

bool is_of_tree(std::string_view kind) {
  return kind == "dir.renamed" || kind == "dir.removed" || kind == "dir.restored" || kind == "snapshot.created" ||
         kind == "snapshot.removed" || kind == "policy.changed";
}

Result<bus::EventFilter> normal(bus::EventFilter filter) {
  while (filter.path.ends_with('/')) filter.path.pop_back();
  if (!filter.path.empty()) {
    Result<std::vector<std::string_view>> path = split_path(filter.path);
    if (!path) return fail(std::move(path));
  }
  if (filter.kinds.size() > kKindsMax)
    return fail(Code::invalid_argument, "{} kinds of events: at most {} can be asked for", filter.kinds.size(),
                kKindsMax);
  return filter;
}

bool matches(const bus::EventFilter& filter, const bus::Event& event) {
  if (event.kind == "epoch.began") return true;
  if (!matches_kind(filter.kinds, event.kind) || !matches_path(filter.path, event)) return false;
  if (filter.handle.value != 0 && event.handle != filter.handle) return false;
  if (filter.except_mount != 0 && event.mount == filter.except_mount) return false;
  if (filter.inode.value != 0 && event.inode != filter.inode) return false;
  return filter.server.nil() || event.server == filter.server || event.primary == filter.server ||
         std::ranges::find(event.members, filter.server) != event.members.end();
}

void hide_outside(std::string_view directory, bus::Event& event) {
  for (auto [path, parent] : {std::pair(&event.path, &event.parent), std::pair(&event.target, &event.target_parent)}) {
    if (is_in(directory, *path)) continue;
    path->clear();
    *parent = {};
  }
  event.machine.clear();
}

}  // namespace gfs::master
