#include "master/state/namespace/uploads.h"

#include <algorithm>

#include "base/check.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/removal.h"
#include "master/state/namespace/rules.h"

namespace gfs::master {

std::string_view stand_in_path(const Namespace& names, std::string_view path) {
  const Result<std::vector<std::string_view>> components = split_path(path);
  const std::uint64_t missing = components ? names.nearest(*components).missing : 0;
  if (missing == 0) return path;
  return {path.begin(), (*components)[components->size() - missing].end()};
}

Result<InodeId> begin_file(Namespace& names, std::string_view path, Inode inode, TrashPeriod kept, WallMs now) {
  Result<Namespace::Place> at = names.place(path);
  if (!at) return fail(std::move(at));
  Result<> changeable = names.check_changeable(at->parent);
  if (!changeable) return fail(std::move(changeable));
  const Inode* there = names.inode(names.entries().find(at->parent, at->name));
  if (there != nullptr && there->type == FileType::directory)
    return fail(Code::is_a_directory, "{} is a directory", path);
  Result<> room = check_quota(names, at->parent, {.files = 1}, {.files = there != nullptr});
  if (!room) return fail(std::move(room));
  if (names.unfinished().size() >= UnfinishedFiles::kMax)
    return fail(Code::overloaded, "{} files are being written, which is the limit", UnfinishedFiles::kMax);
  inode.mtime = now;
  const InodeId id = names.inodes().add(inode);
  names.unfinished().add({.inode = id, .path = std::string(path), .begun = kept.since, .until = kept.until});
  return id;
}

Result<NamedInode> finish_file(Namespace& names, InodeId file, std::string_view path, std::uint64_t size,
                               Replacement replace, WallMs now, std::uint64_t holes) {
  if (!names.unfinished().find(file))
    return fail(Code::not_found, "{}: the upload was abandoned, or is already complete", path);
  NamedInode finished{file, {}};
  const std::uint64_t most = std::max(size, names.inode(file)->size);
  const Usage more{.files = 1, .bytes = most, .holes = holes};
  Result<Namespace::Place> to = clear_place(names, path, FileType::file, more, {}, replace, finished.dropped, now);
  if (!to) return fail(std::move(to));
  names.unfinished().erase(file);
  Inode* inode = names.change(file);
  inode->size = most;
  inode->incomplete = false;
  names.holes().set(file, std::min(holes, names.whole(file).bytes));
  names.attach(*to, file, now);
  names.notify(&NamespaceObserver::after_create, *to, file);
  return finished;
}

Result<std::vector<InodeId>> drop_unfinished(Namespace& names, InodeId file, WallMs now) {
  std::optional<UnfinishedFile> item = names.unfinished().find(file);
  if (!item) return fail(Code::not_found, "file {} is not being written", file);
  names.unfinished().erase(file);
  std::vector<InodeId> dropped;
  drop_tree(names, file, item->path, dropped, now);
  return dropped;
}

Result<NamedInode> add_packed(Namespace& names, std::string_view path, Inode file, Replacement replace, WallMs now,
                              std::uint64_t holes) {
  NamedInode made;
  const Usage more{.files = 1, .bytes = file.size, .holes = holes};
  Result<Namespace::Place> to = clear_place(names, path, FileType::file, more, {}, replace, made.dropped, now);
  if (!to) return fail(std::move(to));
  made.inode = names.add(*to, file, now);
  if (holes > 0) names.set_holes(made.inode, holes);
  names.notify(&NamespaceObserver::after_create, *to, made.inode);
  return made;
}

void note_packed(Namespace& names, InodeId pack, std::uint64_t files) {
  std::optional<Pack> item = names.packs().find(pack);
  if (!item) {
    std::optional<UnfinishedFile> begun = names.unfinished().find(pack);
    CHECK(begun, "only a file without a name becomes a pack");
    item = Pack{pack, std::move(begun->path), begun->begun};
  }
  names.unfinished().erase(pack);
  names.packs().erase(pack);
  item->files += static_cast<std::int64_t>(files);
  names.packs().add(*std::move(item));
}

InodeId add_pack(Namespace& names, std::string path, std::size_t files, WallMs now) {
  const InodeId pack = names.inodes().add({.type = FileType::file, .replicas = 1, .chunks = 1});
  names.packs().add({pack, std::move(path), now, static_cast<std::int64_t>(files)});
  return pack;
}

void drop_pack(Namespace& names, InodeId pack) {
  names.packs().erase(pack);
  names.retention().erase(pack);  // it may have been appended to before it became a pack
  names.holes().set(pack, 0);
  names.inodes().erase(pack);
}

}  // namespace gfs::master
