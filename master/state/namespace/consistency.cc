#include "master/state/namespace/consistency.h"

#include <algorithm>
#include <utility>

#include "base/encoding/crc32c.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/xattrs.h"

namespace gfs::master {

namespace {

std::string usage_text(const Usage& usage) {
  return fmt::format("  {} files {} directories {} bytes{}\n", usage.files, usage.directories, usage.bytes,
                     usage.holes == 0 ? "" : fmt::format(" {} in holes", usage.holes));
}

// Checks that every entry names an inode that nothing else names, and that every directory has as many entries as it
// counts. Sets each inode's parent, and collects the further names.
Result<> check_entries(Namespace& names) {
  Result<> found;
  InodeId directory;
  std::uint64_t count = 0, entries = 0;
  auto whole = [&] {
    const Inode* parent = names.inode(directory);
    if (parent != nullptr && parent->type == FileType::directory && parent->size == count) return true;
    found = fail(Code::malformed, "directory {} does not exist, or does not have {} entries", directory, count);
    return false;
  };
  names.entries().walk_all([&](InodeId parent, std::string_view name, InodeId id) {
    if (parent != directory) {
      if (directory.value != 0 && !whole()) return false;
      directory = parent;
      count = 0;
    }
    ++count;
    Inode* child = names.change(id);
    const bool is_head = id == Namespace::kRoot || (names.pending_copy() && id == names.pending_copy()->head);
    if (child == nullptr || is_head || child->parent.value != 0 || names.trash().find(id)) {
      found = fail(Code::malformed, "the entry {}/{} names inode {}, which does not exist or has another name", parent,
                   name, id);
      return false;
    }
    child->parent = parent;
    if (child->special == Special::further_name) names.further_names().add(InodeId{child->size}, id);
    entries += child->type == FileType::directory ? child->size : 0;
    return true;
  });
  if (found && directory.value != 0) whole();
  if (!found) return found;
  Result<> heads;
  entries += names.inode(Namespace::kRoot)->size;
  names.trash().walk(0, {}, [&](const TrashItem& item) {
    const Inode* head = names.inode(item.inode);
    if (head == nullptr || item.inode == Namespace::kRoot) {
      heads = fail(Code::malformed, "the trash has inode {}, which does not exist", item.inode);
      return false;
    }
    if (head->special == Special::further_name) names.further_names().add(InodeId{head->size}, item.inode);
    entries += head->type == FileType::directory ? head->size : 0;
    return true;
  });
  if (names.pending_copy()) {
    const Inode& head = *names.inode(names.pending_copy()->head);
    entries += head.type == FileType::directory ? head.size : 0;
  }
  if (heads && entries != names.entries().size())
    return fail(Code::malformed, "directories count {} entries, but there are {}", entries, names.entries().size());
  return heads;
}

Result<> check_snapshots(const Namespace& names) {
  const InodeId directory = names.snapshots().directory();
  if (directory.value == 0) return {};
  const Inode* found = names.inode(directory);
  if (found == nullptr || found->type != FileType::directory || found->parent != Namespace::kRoot ||
      names.entries().find(Namespace::kRoot, kSnapshotsName) != directory)
    return fail(Code::malformed, "the snapshots' directory, inode {}, does not exist", directory);
  std::size_t known = 0;
  names.entries().walk(directory, {}, [&](InodeId, std::string_view, InodeId head) {
    if (names.snapshots().find(head) != nullptr) ++known;
    return true;
  });
  if (known != found->size || known != names.snapshots().size())
    return fail(Code::malformed, "the snapshots' directory has {} entries, {} of them known, for {} snapshots",
                found->size, known, names.snapshots().size());
  return {};
}

// Checks the head of the pending copy, and that the copy of each open directory is a directory in it.
Result<> check_pending_copy(const Namespace& names) {
  if (!names.pending_copy()) return {};
  const PendingCopy& copy = *names.pending_copy();
  bool sound = copy.head != Namespace::kRoot && names.inode(copy.head)->special != Special::further_name &&
               names.inode(copy.head)->parent.value == 0 && !names.trash().contains(copy.head) &&
               !names.nameless_path(copy.head) && split_path(copy.request.source).has_value();
  for (const auto& [source, directory] : copy.open) {
    sound = sound && source < copy.head && names.is_within(directory.copy, copy.head) &&
            names.inode(directory.copy)->type == FileType::directory;
  }
  if (!sound) return fail(Code::malformed, "the unfinished snapshot, inode {}, is damaged", copy.head);
  return {};
}

// Their inodes have no entry, as the heads of the trash.
Result<> check_nameless(const Namespace& names, const auto& files) {
  Result<> sound;
  files.walk(0, {}, [&](const auto& item) {
    const Inode* found = names.inode(item.inode);
    if (found == nullptr || !found->is_regular() || found->parent.value != 0 || names.trash().find(item.inode))
      sound = fail(Code::malformed, "inode {} is no file without a name", item.inode);
    return sound.has_value();
  });
  return sound;
}

Result<> check_links(const Namespace& names) {
  Result<> sound;
  names.links().walk([&](InodeId link) {
    const Inode* found = names.inode(link);
    if (found == nullptr || found->type != FileType::link || found->size != names.links().find(link).size())
      sound = fail(Code::malformed, "inode {} has a link's target, but is no link of that size", link);
    return sound.has_value();
  });
  return sound;
}

Result<> check_further_names(const Namespace& names) {
  for (const auto& [id, further] : names.further_names().all()) {
    const Inode* file = names.inode(id);
    const bool sound = file != nullptr && file->type != FileType::directory && file->special != Special::further_name &&
                       (file->parent.value != 0 || names.trash().contains(id));
    if (!sound)
      return fail(Code::malformed, "inode {} is a name of inode {}, which is not a file", further.front(), id);
  }
  return {};
}

Result<> check_xattrs(const Namespace& names) {
  Result<> sound;
  names.xattrs().walk([&](InodeId id) {
    if (names.inode(id) == nullptr || !read_xattrs(names, id))
      sound = fail(Code::malformed, "the extended attributes of inode {} are damaged, or it does not exist", id);
    return sound.has_value();
  });
  return sound;
}

// Computes the usage of each directory. malformed: a directory is below itself.
Result<> add_up(Namespace& names) {
  std::vector<std::pair<InodeId, InodeId>> directories;  // parent, child
  names.entries().walk_all([&](InodeId parent, std::string_view, InodeId id) {
    const Inode& child = *names.inode(id);
    if (child.type == FileType::directory) directories.emplace_back(parent, id);
    Usage& direct = names.stored_usage(parent);
    if (child.type != FileType::directory) direct += names.whole(id);
    return true;
  });
  // Orders the directories from the heads down, then sums up in reverse: children come before their parents.
  std::vector<InodeId> order{Namespace::kRoot};
  const InodeId pending = names.pending_copy() ? names.pending_copy()->head : InodeId{};
  if (pending.value != 0 && names.inode(pending)->type == FileType::directory) order.push_back(pending);
  Usage trashed;
  names.trash().walk(0, {}, [&](const TrashItem& item) {
    if (names.inode(item.inode)->type == FileType::directory) {
      order.push_back(item.inode);
    } else {
      trashed += names.whole(item.inode);
    }
    return true;
  });
  const std::size_t heads = order.size();
  for (std::size_t i = 0; i < order.size(); ++i) {
    auto below = std::ranges::equal_range(directories, order[i], {}, [](const auto& one) { return one.first; });
    for (const auto& [parent, child] : below) order.push_back(child);
  }
  if (order.size() != directories.size() + heads)
    return fail(Code::malformed, "{} directories are in a circle", directories.size() + heads - order.size());
  for (std::size_t i = order.size(); i-- > 1;) {
    const Usage below = names.whole(order[i]);
    if (i < heads) {
      if (order[i] != pending) trashed += below;
    } else {
      names.stored_usage(names.inode(order[i])->parent) += below;
    }
  }
  names.stored_usage({}) = trashed;
  return {};
}

}  // namespace

Result<> check_loaded(Namespace& names) {
  const Inode* root = names.inode(Namespace::kRoot);
  if (root == nullptr || root->type != FileType::directory) return fail(Code::malformed, "there is no root directory");
  for (const Result<>& sound :
       {names.trash().check_loaded(), names.unfinished().check_loaded(), names.packs().check_loaded()}) {
    if (!sound) return sound;
  }
  if (names.pending_copy() && names.inode(names.pending_copy()->head) == nullptr)
    return fail(Code::malformed, "the unfinished snapshot, inode {}, does not exist", names.pending_copy()->head);
  const std::size_t roots = names.pending_copy() ? 2 : 1;
  if (names.inodes().size() !=
      names.entries().size() + roots + names.trash().size() + names.unfinished().size() + names.packs().size()) {
    return fail(Code::malformed, "{} inodes with {} entries, {} trees in the trash and {} files without a name",
                names.inodes().size(), names.entries().size(), names.trash().size(),
                names.unfinished().size() + names.packs().size());
  }
  Result<> entries = check_entries(names);
  if (!entries) return entries;
  names.entries().place_all(names.placed());
  if (Result<> linked = check_further_names(names); !linked) return linked;
  const bool ruled = names.policies().all([&](InodeId id) {
    const Inode* directory = names.inode(id);
    return directory != nullptr && directory->type == FileType::directory;
  });
  if (!ruled) return fail(Code::malformed, "a policy belongs to no directory");
  const bool kept = names.retention().all(
      [&](InodeId id) { return names.inode(id) != nullptr; },
      [&](InodeId id, std::uint64_t begin) { return names.file(id) && names.inode(id)->size >= begin; });
  if (!kept) return fail(Code::malformed, "a rule for keeping, or a file's begin, belongs to nothing");
  for (const auto& [file, holes] : names.holes().all()) {
    if (!names.file(file) || holes > names.whole(file).bytes)
      return fail(Code::malformed, "inode {} is no file with room for {} bytes of holes", file, holes);
  }
  for (const Result<>& rest : {check_snapshots(names), check_nameless(names, names.unfinished()),
                               check_nameless(names, names.packs()), check_links(names), check_xattrs(names)}) {
    if (!rest) return rest;
  }
  Result<> added = add_up(names);  // finds circles, in which the next check would not end
  return added ? check_pending_copy(names) : std::move(added);
}

std::string dump_names(const Namespace& names) {
  std::string text;
  // Nothing for inodes without attributes: the text of a state from before there were any stays.
  auto attributes_text = [&](InodeId id) -> std::string {
    const Inode& found = *names.inode(id);
    const Owner owner = names.inodes().owner(found);
    std::string more;
    if (found.has_attributes()) {
      more = fmt::format("  mode {} {:o} owner {} {} ns {}\n", found.has_mode, found.mode, owner.uid, owner.gid,
                         found.mtime_ns);
    }
    if (found.type == FileType::link) more += fmt::format("  link to {}\n", names.links().find(id));
    if (found.has_details()) {
      more += fmt::format("  ctime {} special {} atime {} {}\n", found.ctime_ns, static_cast<int>(found.special),
                          found.has_atime, found.atime_ns);
    }
    if (found.incomplete) more += "  incomplete\n";
    if (found.rewritten) more += "  rewritten\n";
    if (found.written != 0) more += fmt::format("  written {} by {}\n", +found.written, +found.writer);
    if (found.order != 0) more += fmt::format("  order {}\n", +found.order);
    if (found.append_kind != bus::AppendKind::unknown)
      more += found.append_kind == bus::AppendKind::records ? "  records\n" : "  raw appends\n";
    if (found.revision != 0) more += fmt::format("  revision {}\n", +found.revision);
    if (const std::string xattrs = names.xattrs().find(id); !xattrs.empty())
      more += fmt::format("  xattrs {} {:08x}\n", xattrs.size(), crc32c(xattrs));
    return more;
  };
  names.entries().walk_all([&](InodeId directory, std::string_view name, InodeId id) {
    const Inode& found = *names.inode(id);
    text +=
        fmt::format("{}/{} -> {} {} {} {} {} {} {} {}\n", directory, name, id, static_cast<int>(found.type), found.size,
                    found.replicas, found.chunks, found.mtime, found.appends, static_cast<int>(found.ack));
    text += attributes_text(id);
    if (found.unpadded) text += "unpadded\n";
    if (found.type == FileType::directory) text += usage_text(names.usage(id));
    return true;
  });
  names.trash().walk(0, {}, [&](const TrashItem& item) {
    const Inode& found = *names.inode(item.inode);
    text += fmt::format("{} is {} {} {} {} {} {} {}\n", item.inode, static_cast<int>(found.type), found.size,
                        found.replicas, found.chunks, found.mtime, found.appends, static_cast<int>(found.ack));
    text += attributes_text(item.inode);
    return true;
  });
  auto nameless = [&](const auto& item) {
    const auto& [id, path, begun, order] = item;
    const Inode& found = *names.inode(id);
    text += fmt::format("unfinished {} until {} {}: {} {} {} {} {}\n", id, order, path, found.size, found.replicas,
                        found.chunks, found.mtime, static_cast<int>(found.ack));
    return true;
  };
  names.unfinished().walk(0, {}, nameless);
  names.packs().walk(0, {}, nameless);
  text += names.trash().dump() + names.policies().dump() + names.snapshots().dump() + names.retention().dump();
  text += names.holes().dump();
  if (names.pending_copy()) text += names.pending_copy()->dump();
  for (InodeId id : {Namespace::kRoot, InodeId{}}) {
    text += usage_text(names.usage(id));
  }
  return text;
}

}  // namespace gfs::master
