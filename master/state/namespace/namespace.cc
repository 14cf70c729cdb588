#include "master/state/namespace/namespace.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/map_lookup.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

// Returns the path of a name below the head of its tree, and sets `name` to that head.
std::string path_below_head(const Namespace& names, InodeId& name) {
  std::vector<std::string_view> components;  // from the last one up
  std::size_t size = 0;
  for (const Inode* one = names.inode(name); one != nullptr && one->parent.value != 0; one = names.inode(name)) {
    components.push_back(names.entries().name_of(one->parent, name, one->page));
    CHECK(!components.back().empty(), "every inode with a parent has a name in it");
    size += components.back().size() + 1;
    name = one->parent;
  }
  std::string path;
  path.reserve(size);
  for (auto one = components.rbegin(); one != components.rend(); ++one) (path += '/') += *one;
  return path;
}

}  // namespace

Usage& Usage::operator+=(const Usage& more) {
  files += more.files;
  directories += more.directories;
  bytes += more.bytes;
  holes += more.holes;
  return *this;
}

Usage& Usage::operator-=(const Usage& less) {
  CHECK(files >= less.files && directories >= less.directories, "a directory loses no more than it has");
  files -= less.files;
  directories -= less.directories;
  bytes -= less.bytes;
  holes -= less.holes;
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
    at = child(at, component);
    if (at.value == 0) return fail(Code::not_found, "{} does not exist", upto);
  }
  return at;
}

Result<> Namespace::check_exists(std::string_view path) const {
  Result<InodeId> there = find(path);
  if (!there) return fail(std::move(there));
  return {};
}

InodeId Namespace::resolve(InodeId id) const {
  const Inode* found = further_names_.empty() ? nullptr : inode(id);
  return found != nullptr && found->special == Special::further_name ? InodeId{found->size} : id;
}

std::vector<InodeId> Namespace::names_of(InodeId id) const {
  std::vector<InodeId> all{resolve(id)};
  const std::span<const InodeId> further = further_names_.of(all.front());
  all.insert(all.end(), further.begin(), further.end());
  return all;
}

InodeId Namespace::main_name(InodeId id) const {
  id = resolve(id);
  const std::span<const InodeId> further = further_names_.of(id);
  if (further.empty() || is_live(*this, id)) return id;
  const auto live = std::ranges::find_if(further, [this](InodeId name) { return is_live(*this, name); });
  return live == further.end() ? id : *live;
}

Result<const Inode*> Namespace::file(InodeId id) const {
  const Inode* inode = inodes_.find(id);
  if (inode == nullptr) return fail(Code::not_found, "file {} no longer exists", id);
  if (inode->type == FileType::link) return fail(Code::invalid_argument, "{} is a symbolic link", name_of(id));
  if (inode->type != FileType::file) return fail(Code::is_a_directory, "{} is a directory", name_of(id));
  if (!inode->is_regular()) return fail(Code::invalid_argument, "{} is not a regular file", name_of(id));
  return inode;
}

void Namespace::list(InodeId directory, std::string_view after, const Visit& visit) const {
  entries_.walk(directory, after,
                [&](InodeId, std::string_view name, InodeId inode) { return visit(name, resolve(inode)); });
}

void Namespace::list_back(InodeId directory, std::string_view before, const Visit& visit) const {
  entries_.walk_back(directory, before,
                     [&](InodeId, std::string_view name, InodeId inode) { return visit(name, resolve(inode)); });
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
  return Place{*directory, name, path};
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

std::string Namespace::path_of(InodeId id) const { return entry_path(*this, main_name(id)); }

std::string Namespace::planned_path_of(InodeId id) const {
  std::string path = path_of(id);
  if (!path.empty()) return path;
  return nameless_path(id).value_or("");
}

std::string Namespace::last_path_of(InodeId id) const { return last_entry_path(*this, main_name(id)); }

std::string Namespace::name_of(InodeId id) const {
  std::string path = path_of(id);
  return path.empty() ? fmt::format("inode {}", id) : path;
}

InodeId Namespace::directory_of(InodeId file) const {
  const InodeId parent = inode(main_name(file))->parent;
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
  id = resolve(id);
  const auto within = [&](InodeId name) { return entry_is_within(*this, name, top); };
  return within(id) || std::ranges::any_of(further_names_.of(id), within);
}

bool Namespace::is_in_snapshot(InodeId id) const {
  return is_within(id, snapshots_.directory()) || (pending_copy_ && is_within(id, pending_copy_->head));
}

// Another name of the file may have come back with a tree.
bool Namespace::is_barred(InodeId id) const { return trash_.barred().contains(id) && !is_live(*this, main_name(id)); }

Result<> Namespace::check_changeable(InodeId id) const {
  if (is_barred(id))
    return fail(Code::not_found, "file {} was removed, because it had been processed or had expired", id);
  if (!is_in_snapshot(id)) return {};
  return fail(Code::refused, "{}: nothing in /{} can be changed: snapshots are read-only", name_of(id), kSnapshotsName);
}

Usage Namespace::usage(InodeId directory) const { return find_or(usage_, directory.value); }

Usage Namespace::whole(InodeId id) const {
  id = resolve(id);
  const Inode& found = *inode(id);
  if (found.type != FileType::directory)
    return {.files = 1, .bytes = counted_bytes(id, found.bytes()) - retention_.begin(id), .holes = holes_.of(id)};
  Usage whole = usage(id);
  ++whole.directories;
  return whole;
}

void Namespace::resize(InodeId file, std::uint64_t size) {
  Inode* found = change(file);
  CHECK(found != nullptr && found->type == FileType::file, "only files have sizes of their own");
  if (found->size == size) return;
  const std::uint64_t before = whole(file).bytes;
  found->size = size;
  recount(file, before);
}

void Namespace::recount(InodeId file, std::uint64_t bytes_before) {
  add_usage(file, {.bytes = whole(file).bytes - bytes_before});  // may wrap
  set_holes(file, holes_.of(file));
}

void Namespace::set_holes(InodeId file, std::uint64_t holes) {
  const Usage before = whole(file);
  holes = std::min(holes, before.bytes);
  holes_.set(file, holes);
  add_usage(file, {.holes = holes - before.holes});  // may wrap
}

void Namespace::add_usage(InodeId file, const Usage& more) {
  if (more == Usage() || (inode(file)->parent.value == 0 && nameless_path(file))) return;
  if (!pending_copy_ || !is_within(file, pending_copy_->head)) {
    for (const InodeId name : names_of(file)) grow(inode(name)->parent, more);
    return;
  }
  // grow() would count a tree without a name as trash.
  for (InodeId at = inode(file)->parent; at.value != 0; at = inode(at)->parent) usage_[at.value] += more;
}

void Namespace::stop_counting_gaps() {
  if (!std::exchange(counts_gaps_, false)) return;
  for (const auto& [file, map] : gaps_.all()) recount(file, inode(file)->size - retention_.begin(file));
}

std::uint64_t Namespace::gaps_before(InodeId file, std::uint64_t address) const {
  return std::min(address, retention_.expired_gaps(file) + gaps_.of(file).gaps_before(address));
}

std::uint64_t Namespace::counted_bytes(InodeId file, std::uint64_t address) const {
  return counts_gaps_ ? address : gaps_.of(file).shown_size(address);
}

InodeId Namespace::add(const Place& place, Inode inode, WallMs now) {
  inode.touch(now);
  const InodeId id = inodes_.add(inode);
  insert(place, id, now);
  return id;
}

void Namespace::attach(const Place& place, InodeId id, WallMs now) {
  announce_attach(place.parent, id);
  insert(place, id, now);
}

void Namespace::insert(const Place& place, InodeId id, WallMs now) {
  const bool fresh = entries_.insert(place.parent, place.name, id, placed());
  CHECK(fresh, "names are unique in their directory");
  inodes_.change(id)->parent = place.parent;
  raise_ctime(resolve(id));
  touch(place.parent, 1, now);
  grow(place.parent, whole(id));
}

void Namespace::detach(const Place& place, InodeId id, WallMs now) {
  announce_change(id);
  notify(&NamespaceObserver::before_detach, id);
  const bool named = entries_.erase(place.parent, place.name, placed());
  CHECK(named, "only an existing entry is removed");
  inodes_.change(id)->parent = {};
  raise_ctime(resolve(id));
  touch(place.parent, -1, now);
  shrink(place.parent, whole(id));
}

void Namespace::touch(InodeId directory, std::int64_t entries, WallMs now) {
  Inode* found = change(directory);
  CHECK(found != nullptr, "a directory with entries exists");
  found->size = static_cast<std::uint64_t>(static_cast<std::int64_t>(found->size) + entries);
  found->touch(now);
  if (clock_ns_ / kNsPerMs == now) found->mtime_ns = static_cast<std::uint32_t>(clock_ns_ % kNsPerMs);
}

Inode* Namespace::raise_ctime(InodeId id) {
  Inode* found = inodes_.change(id);
  if (found != nullptr && clock_ns_ > 0 && found->ctime_ns < INT64_MAX)
    found->ctime_ns = std::max(found->ctime_ns + 1, clock_ns_);
  return found;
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
  CHECK(further_names_.of(id).empty(), "a file is deleted with its last name");
  if (const InodeId file = resolve(id); file != id) further_names_.erase(file, id);
  if (xattrs_.size() > 0) xattrs_.erase(id);
  if (inode(id)->type == FileType::directory) {
    usage_.erase(id.value);
    policies_.erase(id);
    notify(&NamespaceObserver::after_erase_directory, id);
  }
  retention_.erase(id);
  gaps_.erase(id);
  holes_.set(id, 0);
  if (inode(id)->type == FileType::link) links_.erase(id);
  inodes_.erase(id);
}

bool is_live(const Namespace& names, InodeId name) { return entry_is_within(names, name, Namespace::kRoot); }

bool entry_is_within(const Namespace& names, InodeId name, InodeId top) {
  while (name != top) {
    const Inode* found = names.inode(name);
    if (found == nullptr || found->parent.value == 0) return false;
    name = found->parent;
  }
  return true;
}

std::string_view entry_name(const Namespace& names, InodeId name) {
  const Inode& inode = *names.inode(name);
  return names.entries().name_of(inode.parent, name, inode.page);
}

std::string entry_path(const Namespace& names, InodeId name) {
  if (name == Namespace::kRoot) return "/";
  std::string path = path_below_head(names, name);
  if (name != Namespace::kRoot) path.clear();
  return path;
}

std::string last_entry_path(const Namespace& names, InodeId name) {
  if (name == Namespace::kRoot) return "/";
  std::string below = path_below_head(names, name);
  if (name == Namespace::kRoot) return below;
  if (const std::optional<TrashItem> item = names.trash().find(name)) return item->path + below;
  return names.nameless_path(name).value_or("");
}

}  // namespace gfs::master
