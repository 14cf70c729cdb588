#include "master/state/namespace/naming.h"

#include "base/check.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/removal.h"
#include "master/state/namespace/rules.h"

namespace gfs::master {

namespace {

Result<> make_way(Namespace& names, const Namespace::Place& to, FileType type, const Usage& more, InodeId from,
                  const Replacement& replace, std::vector<InodeId>& dropped, WallMs now) {
  Result<> changeable = names.check_changeable(to.parent);
  if (!changeable) return changeable;
  const InodeId there = names.child(to.parent, to.name);
  const bool is_directory = type == FileType::directory;
  Usage replaced;
  if (there.value != 0) {
    changeable = names.check_changeable(there);
    if (!changeable) return changeable;
    const Inode& old = *names.inode(there);
    if (!replace.allowed) return fail(Code::already_exists, "{} exists already", to.path);
    if (old.type == FileType::directory && !is_directory)
      return fail(Code::is_a_directory, "{} is a directory", to.path);
    if (old.type != FileType::directory && is_directory) return fail(Code::not_a_directory, "{} is a file", to.path);
    if (old.type == FileType::directory && old.size > 0) return fail(Code::not_empty, "{} is not empty", to.path);
    replaced = names.whole(there);
  }
  Result<> room = check_quota(names, to.parent, more, replaced, from);
  if (!room || there.value == 0) return room;
  const RemovedTree removed = discard_entry(names, to, is_directory ? TrashPeriod() : replace.kept, now, true);
  dropped.insert(dropped.end(), removed.files.begin(), removed.files.end());
  return {};
}

}  // namespace

Result<> check_create(const Namespace& names, std::string_view path) {
  Result<Namespace::Place> at = names.place(path);
  if (!at) return fail(std::move(at));
  if (names.entries().find(at->parent, at->name).value != 0)
    return fail(Code::already_exists, "{} exists already", path);
  return {};
}

Result<> check_directory(const Namespace& names, std::string_view path) {
  Result<InodeId> there = names.find(path);
  if (!there && there.error().code != Code::not_found) return fail(std::move(there));
  if (there && names.inode(*there)->type != FileType::directory)
    return fail(Code::already_exists, "{} is a file", path);
  return {};
}

Result<InodeId> create_inode(Namespace& names, std::string_view path, Inode inode, WallMs now) {
  Result<Namespace::Place> at = names.place(path);
  if (!at) return fail(std::move(at));
  return create_inode(names, *at, inode, now);
}

Result<InodeId> create_inode(Namespace& names, const Namespace::Place& at, Inode inode, WallMs now) {
  Result<> changeable = names.check_changeable(at.parent);
  if (!changeable) return fail(std::move(changeable));
  if (names.entries().find(at.parent, at.name).value != 0)
    return fail(Code::already_exists, "{} exists already", at.path);
  Result<> room = check_quota(names, at.parent, {.files = 1});
  if (!room) return fail(std::move(room));
  const InodeId made = names.add(at, inode, now);
  names.notify(&NamespaceObserver::after_create, at, made);
  return made;
}

Result<InodeId> make_directory(Namespace& names, std::string_view path, bool parents, WallMs now) {
  const Inode directory{.type = FileType::directory};
  if (!parents) return create_inode(names, path, directory, now);
  Result<std::vector<std::string_view>> components = split_path(path);
  if (!components) return fail(std::move(components));
  Result<> possible = check_directory(names, path);  // checks the whole path before anything is made
  if (!possible) return fail(std::move(possible));
  const Namespace::Nearest there = names.nearest(*components);
  Result<> changeable = there.missing > 0 ? names.check_changeable(there.directory) : Result<>();
  if (!changeable) return fail(std::move(changeable));
  Result<> room = check_quota(names, there.directory, {.directories = there.missing});
  if (!room) return fail(std::move(room));
  // One update of the directories above covers all new ones.
  InodeId at = there.directory;
  for (std::uint64_t left = there.missing; left > 0; --left) {
    const InodeId made = names.inodes().add(Inode{.mtime = now, .type = FileType::directory, .parent = at});
    names.entries().insert(at, (*components)[components->size() - left], made, names.placed());
    (void)names.change(made);  // sets its ctime
    names.touch(at, 1, now);
    if (left > 1) names.stored_usage(made).directories = left - 1;
    at = made;
  }
  names.grow(there.directory, {.directories = there.missing});
  return at;
}

Result<NamedInode> rename_entry(Namespace& names, std::string_view source, std::string_view target, Replacement replace,
                                WallMs now) {
  Result<Namespace::Place> from = names.place(source);
  if (!from) return fail(std::move(from));
  const InodeId moved = names.entries().find(from->parent, from->name);
  if (moved.value == 0) return fail(Code::not_found, "{} does not exist", source);
  const FileType type = names.inode(moved)->type;
  if (type == FileType::directory && target.starts_with(source) &&
      (target.size() > source.size() && target[source.size()] == '/')) {
    return fail(Code::invalid_argument, "{} cannot be moved into itself ({})", source, target);
  }
  Result<Namespace::Place> to = names.place(target);
  if (!to) return fail(std::move(to));
  return rename_entry(names, *from, *to, replace, now);
}

Result<NamedInode> rename_entry(Namespace& names, const Namespace::Place& from, const Namespace::Place& to,
                                Replacement replace, WallMs now) {
  const InodeId moved = names.entries().find(from.parent, from.name);
  for (InodeId touched : {moved, to.parent}) {
    Result<> changeable = names.check_changeable(touched);
    if (!changeable) return fail(std::move(changeable));
  }
  NamedInode renamed{names.resolve(moved), {}};
  const InodeId there = names.entries().find(to.parent, to.name);
  if (there == moved || (replace.allowed && names.resolve(there) == renamed.inode)) return renamed;
  Result<> free =
      make_way(names, to, names.inode(moved)->type, names.whole(moved), from.parent, replace, renamed.dropped, now);
  if (!free) return fail(std::move(free));
  names.detach(from, moved, now);
  names.attach(to, moved, now);
  names.notify(&NamespaceObserver::after_rename, from, to, moved);
  return renamed;
}

Result<> exchange_entries(Namespace& names, const Namespace::Place& one, const Namespace::Place& other, WallMs now) {
  const InodeId first = names.entries().find(one.parent, one.name);
  const InodeId second = names.entries().find(other.parent, other.name);
  if (names.resolve(first) == names.resolve(second)) return {};
  for (const Result<>& room : {check_quota(names, other.parent, names.whole(first), names.whole(second), one.parent),
                               check_quota(names, one.parent, names.whole(second), names.whole(first), other.parent)}) {
    if (!room) return room;
  }
  names.detach(one, first, now);
  names.detach(other, second, now);
  names.attach(other, first, now);
  names.attach(one, second, now);
  names.notify(&NamespaceObserver::after_exchange, one, other);
  return {};
}

Result<NamedInode> make_link(Namespace& names, const Namespace::Place& at, std::string_view target, Replacement replace,
                             WallMs now) {
  NamedInode made;
  Result<> free =
      make_way(names, at, FileType::link, {.files = 1, .bytes = target.size()}, {}, replace, made.dropped, now);
  if (!free) return fail(std::move(free));
  made.inode = names.add(at, Inode{.type = FileType::link, .size = target.size()}, now);
  names.links().add(made.inode, target);
  names.notify(&NamespaceObserver::after_create, at, made.inode);
  return made;
}

Result<NamedInode> make_link(Namespace& names, std::string_view path, std::string_view target, Replacement replace,
                             WallMs now) {
  Result<Namespace::Place> at = names.place(path);
  if (!at) return fail(std::move(at));
  return make_link(names, *at, target, replace, now);
}

void set_attributes(Namespace& names, InodeId id, const bus::Attributes& attributes) {
  Inode* found = names.change(id);
  CHECK(found != nullptr, "only an existing inode has attributes");
  if (attributes.mode != bus::Attributes::kKeep) {
    found->has_mode = true;
    found->mode = static_cast<std::uint32_t>(attributes.mode) & static_cast<std::uint32_t>(bus::Attributes::kModeMax);
  }
  if (attributes.mtime_ms != bus::Attributes::kKeepTime) {
    found->mtime = attributes.mtime_ms;
    found->mtime_ns = attributes.mtime_ns;
    found->timed = true;
  }
  if (attributes.uid == bus::Attributes::kKeep && attributes.gid == bus::Attributes::kKeep) return;
  Owner owner = names.inodes().owner(*found);
  if (attributes.uid != bus::Attributes::kKeep) owner.uid = static_cast<std::uint32_t>(attributes.uid);
  if (attributes.gid != bus::Attributes::kKeep) owner.gid = static_cast<std::uint32_t>(attributes.gid);
  names.inodes().set_owner(id, owner);
}

Result<Namespace::Place> clear_place(Namespace& names, std::string_view path, FileType type, const Usage& more,
                                     InodeId from, const Replacement& replace, std::vector<InodeId>& dropped,
                                     WallMs now) {
  Result<Namespace::Place> to = names.place(path);
  if (!to) return to;
  Result<> free = make_way(names, *to, type, more, from, replace, dropped, now);
  if (!free) return fail(std::move(free));
  return to;
}

}  // namespace gfs::master
