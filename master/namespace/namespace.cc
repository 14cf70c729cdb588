#include "master/namespace/namespace.h"

#include "base/check.h"
#include "master/namespace/path.h"

namespace gfs::master {

Usage& Usage::operator+=(const Usage& more) {
  files += more.files;
  directories += more.directories;
  bytes += more.bytes;
  return *this;
}

Usage& Usage::operator-=(const Usage& less) {
  CHECK(files >= less.files && directories >= less.directories, "a directory loses no more than it has");
  files -= less.files;
  directories -= less.directories;
  bytes -= less.bytes;
  return *this;
}

Namespace::Namespace() {
  const InodeId root = inodes_.add(Inode{.type = FileType::directory});
  CHECK(root == kRoot, "the root is the first");
}

Result<InodeId> Namespace::find(std::string_view path) const {
  Result<std::vector<std::string_view>> components = split_path(path);
  if (!components) return fail(std::move(components));
  InodeId at = kRoot;
  for (std::string_view component : *components) {
    std::string_view upto = path.substr(0, static_cast<std::size_t>(component.data() - path.data()) + component.size());
    if (inode(at)->type != FileType::directory)
      return fail(nothing_below(at, upto.substr(0, upto.size() - component.size() - 1)));
    at = entries_.find(at, component);
    if (at.value == 0) return fail(Code::not_found, "{} does not exist", upto);
  }
  return at;
}

Result<> Namespace::check_exists(std::string_view path) const {
  Result<InodeId> there = find(path);
  if (!there) return fail(std::move(there));
  return {};
}

Result<const Inode*> Namespace::file(InodeId id) const {
  const Inode* inode = inodes_.find(id);
  if (inode == nullptr) return fail(Code::not_found, "file {} no longer exists", id);
  if (inode->type == FileType::link) return fail(Code::invalid_argument, "{} is a symbolic link", name_of(id));
  if (inode->type != FileType::file) return fail(Code::is_a_directory, "{} is a directory", name_of(id));
  return inode;
}

void Namespace::list(InodeId directory, std::string_view after, const Visit& visit) const {
  entries_.walk(directory, after, [&](InodeId, std::string_view name, InodeId inode) { return visit(name, inode); });
}

Error Namespace::nothing_below(InodeId id, std::string_view path) const {
  const std::string what = inode(id)->type == FileType::link ? "a link to " + links_.find(id) : "a file";
  return {Code::not_a_directory, fmt::format("{} is {}: there is nothing below it", path, what), {}};
}

Result<Namespace::Place> Namespace::place(std::string_view path) const {
  Result<std::vector<std::string_view>> components = split_path(path);
  if (!components) return fail(std::move(components));
  if (components->empty()) return fail(Code::invalid_argument, "/ is the root: it cannot be created, moved or removed");
  std::string_view name = components->back();
  std::string_view parent = path.substr(0, path.size() - name.size() - 1);
  Result<InodeId> directory = find(parent.empty() ? "/" : parent);
  if (!directory) return fail(std::move(directory));
  if (inode(*directory)->type != FileType::directory) return fail(nothing_below(*directory, parent));
  return Place{*directory, name};
}

Namespace::Nearest Namespace::nearest(const std::vector<std::string_view>& components) const {
  Nearest nearest{kRoot, components.size()};
  for (std::string_view component : components) {
    const InodeId next = entries_.find(nearest.directory, component);
    if (next.value == 0 || inode(next)->type != FileType::directory) break;
    nearest.directory = next;
    --nearest.missing;
  }
  return nearest;
}

std::string Namespace::path_of(InodeId id) const {
  std::vector<std::string_view> names;  // from the last one up
  std::size_t size = 0;
  for (InodeId at = id; at != kRoot;) {
    const Inode* one = inode(at);
    if (one == nullptr || one->parent.value == 0) return {};
    names.push_back(entries_.name_of(one->parent, at, one->page));
    CHECK(!names.back().empty(), "every inode with a parent has a name in it");
    size += names.back().size() + 1;
    at = one->parent;
  }
  if (names.empty()) return "/";
  std::string path;
  path.reserve(size);
  for (auto name = names.rbegin(); name != names.rend(); ++name) (path += '/') += *name;
  return path;
}

std::string Namespace::planned_path_of(InodeId id) const {
  std::string path = path_of(id);
  if (!path.empty()) return path;
  return nameless_path(id).value_or("");
}

std::string Namespace::last_path_of(InodeId id) const {
  std::string path = planned_path_of(id), below;
  for (InodeId at = id; path.empty();) {
    const Inode* one = inode(at);
    if (one == nullptr) return {};
    if (one->parent.value == 0) {
      const std::optional<TrashItem> item = trash_.find(at);
      return item ? item->path + below : std::string();
    }
    below = "/" + std::string(entries_.name_of(one->parent, at, one->page)) + below;
    at = one->parent;
  }
  return path;
}

std::string Namespace::name_of(InodeId id) const {
  std::string path = path_of(id);
  return path.empty() ? fmt::format("inode {}", id) : path;
}

InodeId Namespace::directory_of(InodeId file) const {
  const InodeId parent = inode(file)->parent;
  if (parent.value != 0) return parent;
  const std::optional<std::string> path = nameless_path(file);
  if (!path) return parent;
  Result<std::vector<std::string_view>> components = split_path(*path);
  CHECK(components && !components->empty(), "the path was checked when the file was begun");
  components->pop_back();
  return nearest(*components).directory;
}

std::optional<std::string> Namespace::nameless_path(InodeId file) const {
  if (unfinished_.contains(file)) return unfinished_.find(file)->path;
  if (packs_.contains(file)) return packs_.find(file)->path;
  return std::nullopt;
}

bool Namespace::is_unfinished(InodeId file) const {
  const Inode* found = inode(file);
  return found != nullptr && found->parent.value == 0 && unfinished_.contains(file);
}

bool Namespace::is_within(InodeId id, InodeId top) const {
  if (top.value == 0) return false;
  while (id != top) {
    const Inode* found = inode(id);
    if (found == nullptr || found->parent.value == 0) return false;
    id = found->parent;
  }
  return true;
}

bool Namespace::is_in_snapshot(InodeId id) const {
  return is_within(id, snapshots_.directory()) || (pending_copy_ && is_within(id, pending_copy_->head));
}

Result<> Namespace::check_changeable(InodeId id) const {
  if (!is_in_snapshot(id)) return {};
  return fail(Code::refused, "{}: nothing in /{} can be changed: snapshots are read-only", name_of(id), kSnapshotsName);
}

Usage Namespace::usage(InodeId directory) const {
  auto found = usage_.find(directory.value);
  return found == usage_.end() ? Usage() : found->second;
}

Usage Namespace::whole(InodeId id) const {
  const Inode& found = *inode(id);
  if (found.type != FileType::directory) return {.files = 1, .bytes = found.size - retention_.begin(id)};
  Usage whole = usage(id);
  ++whole.directories;
  return whole;
}

void Namespace::resize(InodeId file, std::uint64_t size) {
  Inode* found = change(file);
  CHECK(found != nullptr && found->type == FileType::file, "only files have sizes of their own");
  const std::uint64_t before = found->size;
  if (before == size) return;
  found->size = size;
  const InodeId parent = found->parent;
  if (parent.value == 0 && nameless_path(file)) return;
  shrink(parent, {.bytes = before});
  grow(parent, {.bytes = size});
}

InodeId Namespace::add(const Place& place, Inode inode, WallMs now) {
  inode.touch(now);
  const InodeId id = inodes_.add(inode);
  insert(place, id, now);
  return id;
}

void Namespace::attach(const Place& place, InodeId id, WallMs now) {
  if (observer_ != nullptr) observer_->before_attach(place.parent, id);
  insert(place, id, now);
}

void Namespace::insert(const Place& place, InodeId id, WallMs now) {
  const bool fresh = entries_.insert(place.parent, place.name, id, placed());
  CHECK(fresh, "names are unique in their directory");
  inodes_.change(id)->parent = place.parent;
  touch(place.parent, 1, now);
  grow(place.parent, whole(id));
}

void Namespace::detach(const Place& place, InodeId id, WallMs now) {
  announce_change(id);
  const bool named = entries_.erase(place.parent, place.name, placed());
  CHECK(named, "only an existing entry is removed");
  inodes_.change(id)->parent = {};
  touch(place.parent, -1, now);
  shrink(place.parent, whole(id));
}

void Namespace::touch(InodeId directory, std::int64_t entries, WallMs now) {
  Inode* found = change(directory);
  CHECK(found != nullptr, "a directory with entries exists");
  found->size = static_cast<std::uint64_t>(static_cast<std::int64_t>(found->size) + entries);
  found->touch(now);
}

void Namespace::grow(InodeId directory, const Usage& more) {
  while (true) {
    usage_[directory.value] += more;
    if (directory == kRoot || directory.value == 0) return;
    directory = inode(directory)->parent;
  }
}

std::size_t Namespace::shrink(InodeId directory, const Usage& less) {
  for (std::size_t updated = 1;; ++updated) {
    usage_[directory.value] -= less;
    if (directory == kRoot || directory.value == 0) return updated;
    directory = inode(directory)->parent;
  }
}

void Namespace::erase(InodeId id) {
  if (inode(id)->type == FileType::directory) {
    usage_.erase(id.value);
    policies_.erase(id);
  }
  retention_.erase(id);
  if (inode(id)->type == FileType::link) links_.erase(id);
  inodes_.erase(id);
}

}  // namespace gfs::master
