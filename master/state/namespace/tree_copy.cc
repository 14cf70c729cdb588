#include "master/state/namespace/tree_copy.h"

#include <utility>

#include "master/state/namespace/path.h"
#include "master/state/namespace/rules.h"

namespace gfs::master {

namespace {

// The parent is {0} if the directory of the snapshots does not exist yet.
Result<Namespace::Place> place_of_copy(const Namespace& names, std::string_view target, bool named) {
  if (!named) {
    Result<Namespace::Place> at = names.place(target);
    if (!at) return at;
    Result<> changeable = names.check_changeable(at->parent);
    if (!changeable) return fail(std::move(changeable));
    return at;
  }
  const std::string path = fmt::format("/{}", target);
  Result<std::vector<std::string_view>> components = split_path(path);
  if (!components) return fail(std::move(components));
  if (components->size() != 1)
    return fail(Code::invalid_argument, "{}: a snapshot's name is one name, without a slash", target);
  const InodeId directory = names.snapshots().directory();
  if (directory.value != 0) return Namespace::Place{directory, target};
  if (names.entries().find(Namespace::kRoot, kSnapshotsName).value != 0) {
    return fail(Code::already_exists, "/{} exists already, and is not the directory of the snapshots: it is in the way",
                kSnapshotsName);
  }
  return Namespace::Place{{}, target};  // yet to be made
}

Result<> check_free(const Namespace& names, const Namespace::Place& to, std::string_view target, bool named) {
  if (to.parent.value == 0 || names.entries().find(to.parent, to.name).value == 0) return {};
  return fail(Code::already_exists, "{}{} exists already", named ? "snapshot " : "", target);
}

Result<> check_count(const Namespace& names, bool named, bool locked) {
  if (!named || names.snapshots().size() < (locked ? Snapshots::kMaxWithLocked : Snapshots::kMax)) return {};
  return fail(Code::too_large, "there are {} snapshots already, which is the limit", names.snapshots().size());
}

Result<> check_quota_of_copy(const Namespace& names, const Namespace::Place& to, const Usage& what, bool locked) {
  return locked ? Result<>() : check_quota(names, to.parent.value != 0 ? to.parent : Namespace::kRoot, what);
}

// Creates the directory of the snapshots if the copy is the first one in it.
void prepare_place(Namespace& names, Namespace::Place& to, WallMs now) {
  if (to.parent.value != 0) return;
  to.parent = names.add({Namespace::kRoot, kSnapshotsName}, Inode{.type = FileType::directory}, now);
  names.snapshots().begin(to.parent);
}

// Visits the entries of a directory that its copy gets.
void walk_copied(const Namespace& names, InodeId directory, OnlyNames only,
                 const std::function<void(std::string_view, InodeId)>& visit) {
  for (const std::string& name : only) {
    const InodeId child = names.entries().find(directory, name);
    if (child.value != 0 && names.inode(names.resolve(child))->is_regular()) visit(name, child);
  }
  if (!only.empty()) return;
  names.entries().walk(directory, {}, [&](InodeId, std::string_view name, InodeId child) {
    if (child != names.snapshots().directory()) visit(name, child);
    return true;
  });
}

}  // namespace

Result<CopiedTree> copy_tree(Namespace& names, std::string_view source, std::string_view target, bool named, WallMs now,
                             OnlyNames only) {
  Result<> possible = check_copy(names, source, target, named, kCopiedAtOnce, only);
  if (!possible) return fail(std::move(possible));
  const InodeId from = *names.find(source);
  Namespace::Place to = *place_of_copy(names, target, named);
  prepare_place(names, to, now);
  CopiedTree copied;
  copied.what = copied_usage(names, from, only);
  copied.head = copy_inode(names, from, {});
  std::vector<std::pair<InodeId, InodeId>> directories;
  auto made = [&](InodeId old, InodeId copy) {
    if (names.inode(copy)->type != FileType::directory) {
      copied.files.push_back(copy);
      return;
    }
    directories.emplace_back(old, copy);
    Usage below = old == from ? copied.what : names.whole(old);
    --below.directories;
    if (!(below == Usage())) names.stored_usage(copy) = below;
  };
  made(from, copied.head);
  std::vector<std::pair<std::string, InodeId>> children;
  for (std::size_t next = 0; next < directories.size(); ++next) {
    const auto [old, copy] = directories[next];
    children.clear();
    walk_copied(names, old, only, [&](std::string_view name, InodeId child) { children.emplace_back(name, child); });
    names.change(copy)->size = children.size();
    for (const auto& [name, child] : children) {
      const InodeId id = copy_inode(names, child, copy);
      names.entries().insert(copy, name, id, names.placed());
      made(child, id);
    }
  }
  names.attach(to, copied.head, now);
  names.notify(&NamespaceObserver::after_graft, copied.head);
  if (named) names.snapshots().add(copied.head, {std::string(source), now});
  return copied;
}

Result<> check_copy(const Namespace& names, std::string_view source, std::string_view target, bool named,
                    std::uint64_t names_max, OnlyNames only, bool locked) {
  Result<InodeId> from = names.find(source);
  if (!from) return fail(std::move(from));
  Result<Namespace::Place> to = place_of_copy(names, target, named);
  if (!to) return fail(std::move(to));
  if (Result<> free = check_free(names, *to, target, named); !free && !locked) return free;
  for (InodeId above = to->parent; above.value != 0 && !(named && *from == Namespace::kRoot);
       above = names.inode(above)->parent) {
    if (above == *from)
      return fail(Code::invalid_argument, "{} cannot be copied into itself ({})", source,
                  named ? fmt::format("/{}", kSnapshotsName) : std::string(target));
  }
  if (Result<> allowed = check_count(names, named, locked); !allowed) return allowed;
  const Usage what = copied_usage(names, *from, only);
  if (what.names() > names_max) {
    return fail(Code::too_large, "{} has {} files and directories: at most {} can be copied at once", source,
                what.names(), names_max);
  }
  return check_quota_of_copy(names, *to, what, locked);
}

Usage copied_usage(const Namespace& names, InodeId source, OnlyNames only) {
  if (!only.empty() && names.inode(source)->type == FileType::directory) {
    Usage chosen{.directories = 1};
    walk_copied(names, source, only,
                [&](std::string_view, InodeId file) { chosen += names.whole(names.resolve(file)); });
    return chosen;
  }
  Usage what = names.whole(source);
  if (source == Namespace::kRoot && names.snapshots().directory().value != 0)
    what -= names.whole(names.snapshots().directory());
  return what;
}

InodeId copy_inode(Namespace& names, InodeId source, InodeId parent) {
  source = names.resolve(source);
  Inode inode = *names.inode(source);
  inode.parent = parent;
  inode.chunks = 0;
  // No writer will ever close the copy, so readers must not take it for one that is being rewritten.
  inode.rewritten = false;
  if (inode.type == FileType::directory) inode.size = 0;
  const InodeId copy = names.inodes().add(inode);
  if (inode.type == FileType::link) names.links().add(copy, names.links().find(source));
  if (const std::uint64_t begin = names.retention().begin(source); begin > 0) names.retention().set_begin(copy, begin);
  names.retention().add_expired_gaps(copy, names.retention().expired_gaps(source));
  names.gaps().copy(source, copy);
  names.holes().set(copy, names.holes().of(source));
  if (const std::string xattrs = names.xattrs().find(source); !xattrs.empty()) names.xattrs().add(copy, xattrs);
  return copy;
}

Result<> name_copy(Namespace& names, InodeId head, const CopyRequest& request, WallMs taken, WallMs now, bool locked) {
  Result<Namespace::Place> to = place_of_copy(names, request.target, request.named);
  if (!to) return fail(std::move(to));
  // A client must not be able to stop a locked schedule by taking its names.
  std::string other_name;
  for (int number = 2; locked && !check_free(names, *to, request.target, true); ++number)
    to->name = other_name = fmt::format("{}-{}", request.target.substr(0, kComponentMax - 8), number);
  for (const Result<>& allowed :
       {check_free(names, *to, request.target, request.named), check_count(names, request.named, locked),
        check_quota_of_copy(names, *to, names.whole(head), locked)}) {
    if (!allowed) return allowed;
  }
  prepare_place(names, *to, now);
  names.attach(*to, head, now);
  names.notify(&NamespaceObserver::after_graft, head);
  if (request.named) names.snapshots().add(head, {request.source, taken, locked});
  return {};
}

std::string path_of_copy(std::string_view target, bool named) {
  return named ? fmt::format("/{}/{}", kSnapshotsName, target) : std::string(target);
}

std::vector<InodeId> files_below(const Namespace& names, InodeId head, OnlyNames only) {
  std::vector<InodeId> files, directories;
  auto found = [&](InodeId id) { (names.inode(id)->type == FileType::directory ? directories : files).push_back(id); };
  found(head);
  for (std::size_t next = 0; next < directories.size(); ++next) {
    const InodeId directory = directories[next];
    walk_copied(names, directory, only, [&](std::string_view, InodeId child) { found(names.resolve(child)); });
  }
  return files;
}

Result<RemovedTree> remove_snapshot(Namespace& names, std::string_view name, WallMs now, WallMs held_until) {
  const InodeId directory = names.snapshots().directory();
  const InodeId gone = directory.value != 0 ? names.entries().find(directory, name) : InodeId{};
  if (gone.value == 0) return fail(Code::not_found, "there is no snapshot {}", name);
  RemovedTree removed;
  removed.what = names.whole(gone);
  names.snapshots().erase(gone);
  names.detach({directory, name}, gone, now);
  if (held_until == 0) {
    drop_tree(names, gone, path_of_copy(name, true), removed.files, now);
    return removed;
  }
  names.grow({}, removed.what);
  names.trash().add({.inode = gone, .path = path_of_copy(name, true), .removed = kLingering, .until = held_until});
  return removed;
}

void release_held_snapshots(Namespace& names, WallMs until) {
  if (names.snapshots().directory().value == 0) return;
  const std::string prefix = path_of_copy("", true);
  for (const InodeId id : std::set(names.trash().lingering())) {
    const TrashItem item = *names.trash().find(id);
    if (item.until < until && item.path.starts_with(prefix)) (void)names.trash().expire(id);
  }
}

}  // namespace gfs::master
