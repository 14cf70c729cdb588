#include "master/state/file_events.h"

#include <algorithm>

namespace gfs::master {

namespace {

constexpr std::size_t kEventBytes = 256;  // without its paths

}  // namespace

void FileEvents::created(const NamePlace& at, InodeId name) {
  const InodeId inode = names_.resolve(name);
  const Inode& made = *names_.inode(inode);
  bus::Event& event = add_of_entry("created", at, inode);
  event.replicas = made.replicas;
  if (made.is_regular() && name == inode) event.size = made.size;
  if (made.type == FileType::link) event.target = names_.links().find(inode);
  if (made.is_regular() && made.size > 0) add("file.grown", at.path, inode).size = made.size;
}

void FileEvents::removed(const NamePlace& at, InodeId inode, bool replaced) {
  add_of_entry("removed", at, inode).reason = replaced ? "replaced" : "";
}

void FileEvents::renamed(const NamePlace& from, const NamePlace& to, InodeId inode) {
  bus::Event& event = add_of_entry("renamed", from, inode);
  event.target = to.path;
  event.target_parent = to.parent;
}

// Two rename events would each claim that the other inode was replaced. A removal and a restore make a subscriber look at
// both names again, with everything below them.
void FileEvents::exchanged(const NamePlace& one, const NamePlace& other) {
  const InodeId left_one = names_.child(other.parent, other.name), left_other = names_.child(one.parent, one.name);
  add_of_entry("removed", one, left_one).reason = "exchanged";
  add_of_entry("removed", other, left_other).reason = "exchanged";
  add_of_entry("restored", other, left_one).reason = "exchanged";
  add_of_entry("restored", one, left_other).reason = "exchanged";
}

void FileEvents::completed_as(std::string_view path, InodeId file) {
  add("file.complete", path, file).size = names_.inode(file)->bytes();
}

void FileEvents::changed(InodeId inode, std::string_view what, std::string_view path) {
  bus::Event& event = add(event_kind_of(names_, inode, what), path, inode);
  if (path.empty()) event.path = names_.path_of(inode);
  if (what != "attributes") event.size = names_.inode(inode)->bytes();
  repeat_for_other_names(names_, drafts_, repeat_budget_);
}

bus::Event& FileEvents::add(std::string kind, std::string_view path, InodeId inode) {
  bus::Event& event = drafts_.emplace_back();
  event.kind = std::move(kind);
  event.path = path;
  event.inode = inode;
  return event;
}

void FileEvents::attribute_to(std::uint64_t mount, const std::string& key) {
  for (bus::Event& event : drafts_) {
    event.mount = mount;
    event.by = key;
  }
}

void FileEvents::give_reason(std::string_view reason) {
  for (bus::Event& event : drafts_) event.reason = reason;
}

bus::Event& FileEvents::add_of_entry(std::string_view what, const NamePlace& at, InodeId inode) {
  bus::Event& event = add(event_kind_of(names_, inode, what), at.path, inode);
  event.parent = at.parent;
  return event;
}

std::string event_kind_of(const Namespace& names, InodeId inode, std::string_view what) {
  const Inode* found = names.inode(inode);
  const bool is_directory = found != nullptr && found->type == FileType::directory;
  return std::string(is_directory ? "dir." : "file.") += what;
}

void repeat_for_other_names(const Namespace& names, std::vector<bus::Event>& events, std::size_t& budget) {
  const std::size_t original = events.size() - 1;
  if (names.further_names().of(events[original].inode).empty()) return;
  for (const InodeId name : names.names_of(events[original].inode)) {
    if (budget == 0) return;
    std::string path = entry_path(names, name);
    if (path.empty() || path == events[original].path) continue;
    budget -= std::min(budget, kEventBytes + path.size());
    bus::Event repeated = events[original];
    repeated.path = std::move(path);
    events.push_back(std::move(repeated));
  }
}

}  // namespace gfs::master
