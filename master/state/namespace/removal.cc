#include "master/state/namespace/removal.h"

#include <algorithm>

#include "base/check.h"
#include "master/state/namespace/hard_links.h"
#include "master/state/namespace/naming.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/rules.h"

namespace gfs::master {

namespace {

constexpr std::uint32_t kInheritedModeBits = 02775;  // a directory that all users share has private subdirectories

bool is_small(const Namespace& names, InodeId id) {
  if (names.whole(id).names() > kRemovedAtOnce) return false;
  std::uint64_t chunks = 0;
  std::vector<InodeId> open{id};
  while (!open.empty()) {
    const InodeId at = open.back();
    open.pop_back();
    if (names.inode(at)->type != FileType::directory) {
      chunks += names.inode(at)->chunks;
      continue;
    }
    names.entries().walk(at, {}, [&](InodeId, std::string_view, InodeId child) {
      open.push_back(child);
      return true;
    });
  }
  return chunks <= kRemovedAtOnce;
}

}  // namespace

Result<RemovedTree> remove_entry(Namespace& names, std::string_view path, bool recursive, TrashPeriod kept,
                                 WallMs now) {
  Result<Namespace::Place> at = names.place(path);
  if (!at) return fail(std::move(at));
  const InodeId gone = names.entries().find(at->parent, at->name);
  if (gone.value == 0) return fail(Code::not_found, "{} does not exist", path);
  Result<> changeable = names.check_changeable(gone);
  if (!changeable) return fail(std::move(changeable));
  const Inode& old = *names.inode(gone);
  if (old.type == FileType::directory && old.size > 0 && !recursive) {
    return fail(Code::not_empty, "{} is not empty", path);
  }
  return discard_entry(names, *at, kept, now);
}

RemovedTree discard_entry(Namespace& names, const Namespace::Place& at, TrashPeriod kept, WallMs now, bool replaced) {
  InodeId gone = names.entries().find(at.parent, at.name);
  names.notify(&NamespaceObserver::before_remove, at, gone, replaced);
  RemovedTree removed;
  removed.what = names.whole(gone);
  const bool lingers = kept.since == kLingering;
  const bool stays = !names.further_names().empty() && count_live_names(names, gone) > 1;
  if (kept.until == 0 || stays || (lingers && removed.what.files == 0)) {
    gone = vacate_name(names, gone);
    names.detach(at, gone, now);
    drop_tree(names, gone, at.path, removed.files, now);
    return removed;
  }
  names.detach(at, gone, now);
  names.grow({}, removed.what);
  names.trash().add({.inode = gone, .path = shorten_path(at.path), .removed = kept.since, .until = kept.until});
  if (!lingers) removed.item = gone;
  return removed;
}

Result<> keep_removed(Namespace& names, InodeId id, WallMs due, WallMs until) {
  if (is_live(names, names.main_name(id))) return {};
  for (InodeId head : names.names_of(id)) {
    while (names.inode(head)->parent.value != 0) head = names.inode(head)->parent;
    std::optional<TrashItem> item = names.trash().find(head);
    if (!item || item->until <= std::max(due, Trash::kNow)) continue;
    names.trash().extend(*std::move(item), until);
    return {};
  }
  return fail(Code::stale_version, "inode {} is being purged from the trash", id);
}

Result<TrashItem> find_restorable(const Namespace& names, InodeId item, WallMs due) {
  const std::optional<TrashItem> found = names.trash().find(item);
  if (!found || found->removed == kLingering) return fail(Code::not_found, "nothing in the trash has the id {}", item);
  if (found->until <= std::max(due, Trash::kNow))
    return fail(Code::not_found, "{} is being purged from the trash", found->path);
  return *found;
}

Result<InodeId> restore_item(Namespace& names, InodeId item, std::string_view path, bool parents, WallMs due,
                             WallMs now, bool ignores_quotas) {
  if (Result<TrashItem> found = find_restorable(names, item, due); !found) return fail(std::move(found));
  Result<std::vector<std::string_view>> components = split_path(path);
  if (!components) return fail(std::move(components));
  if (components->empty()) return fail(Code::invalid_argument, "/ is the root: nothing can have its name");
  const std::string_view above = path.substr(0, path.size() - components->back().size() - 1);
  Result<InodeId> there = names.find(path);
  if (there) return fail(Code::already_exists, "{} exists already", path);
  if (there.error().code != Code::not_found) return fail(std::move(there));
  Usage more = names.whole(item);
  components->pop_back();
  const Namespace::Nearest near = names.nearest(*components);
  if (near.missing > 0 && !parents) return fail(names.find(above));
  more.directories += near.missing;
  Result<> changeable = names.check_changeable(near.directory);
  if (!changeable) return fail(std::move(changeable));
  Result<> room = check_quota(names, near.directory, more);
  if (!room && !ignores_quotas) return fail(std::move(room));
  if (near.missing > 0) {
    Result<InodeId> made = make_directory(names, above, true, now);
    CHECK(made, "the quota and the path were checked");
  }
  names.trash().erase(item);
  names.trash().barred().erase(names.resolve(item));
  names.shrink({}, names.whole(item));
  names.attach(*names.place(path), item, now);
  names.notify(&NamespaceObserver::after_graft, item);
  return item;
}

void inherit_access(Namespace& names, InodeId item, InodeId existing) {
  const Inode model = *names.inode(existing);
  for (InodeId at = names.inode(item)->parent; at != existing; at = names.inode(at)->parent) {
    Inode* created = names.change(at);
    created->has_mode = model.has_mode;
    created->mode = model.mode & kInheritedModeBits;
    names.inodes().set_owner(at, names.inodes().owner(model));
  }
}

bool has_inherited_access(const Namespace& names, InodeId directory) {
  const Inode &own = *names.inode(directory), &parent = *names.inode(own.parent);
  return own.has_mode == parent.has_mode && own.mode == (parent.mode & kInheritedModeBits) &&
         names.inodes().owner(own) == names.inodes().owner(parent);
}

void drop_tree(Namespace& names, InodeId id, std::string_view path, std::vector<InodeId>& files, WallMs now) {
  names.grow({}, names.whole(id));
  if (!is_small(names, id)) {
    names.trash().add({.inode = id, .path = shorten_path(path), .removed = now, .until = Trash::kNow});
    return;
  }
  for (InodeId at = id;;) {
    const InodeId leaf = vacate_name(names, leaf_of(names, at));
    if (names.inode(leaf)->is_regular()) files.push_back(leaf);
    at = names.inode(leaf)->parent;
    (void)erase_leaf(names, leaf, id);
    if (leaf == id) return;
  }
}

InodeId leaf_of(const Namespace& names, InodeId item) {
  InodeId leaf = item;
  while (names.inode(leaf)->type == FileType::directory && names.inode(leaf)->size > 0) {
    const InodeId directory = leaf;
    names.entries().walk(directory, {}, [&](InodeId, std::string_view, InodeId first) {
      leaf = first;
      return false;
    });
    CHECK(leaf != directory, "a directory has as many entries as it counts");
  }
  return leaf;
}

std::size_t erase_leaf(Namespace& names, InodeId leaf, InodeId item) {
  names.announce_change(leaf);
  const InodeId parent = names.inode(leaf)->parent;
  const std::size_t updated = names.shrink(parent, names.whole(leaf));
  if (leaf == item) {
    names.trash().erase(item);
  } else {
    std::string name;
    names.entries().walk(parent, {}, [&](InodeId, std::string_view first, InodeId id) {
      CHECK(id == leaf, "a leaf is the first entry of its directory");
      name = first;
      return false;
    });
    names.entries().erase(parent, name, names.placed());
    --names.change(parent)->size;
  }
  names.trash().barred().erase(leaf);
  names.erase(leaf);
  return updated;
}

TrashTotals trash_totals(const Namespace& names) {
  TrashTotals totals{names.trash().size() - names.trash().lingering().size(), names.trashed()};
  for (const InodeId item : names.trash().lingering()) totals.usage -= names.whole(item);
  return totals;
}

}  // namespace gfs::master
