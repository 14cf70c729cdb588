// Operations that give names: create, rename and link. `now` is for the modification times that change.
//
// Pure.
#pragma once

#include <string_view>
#include <vector>

#include "master/state/namespace/namespace.h"

namespace gfs::master {

// Whether a name may be taken from the inode that has it, and how long the trash keeps that inode. Empty directories are
// not kept.
struct Replacement {
  bool allowed = false;
  TrashPeriod kept;
};

struct NamedInode {
  InodeId inode;
  std::vector<InodeId> dropped;  // files that were replaced and not kept
};

// The errors that create_inode(), or make_directory() with parents, would return at once.
Result<> check_create(const Namespace& names, std::string_view path);
Result<> check_directory(const Namespace& names, std::string_view path);

// The parent must exist. already_exists, quota_exceeded.
Result<InodeId> create_inode(Namespace& names, std::string_view path, Inode inode, WallMs now);
Result<InodeId> create_inode(Namespace& names, const Namespace::Place& at, Inode inode, WallMs now);
// With `parents`, missing directories are created, and an existing directory is no error. already_exists, quota_exceeded.
Result<InodeId> make_directory(Namespace& names, std::string_view path, bool parents, WallMs now);
Result<NamedInode> rename_entry(Namespace& names, std::string_view source, std::string_view target, Replacement replace,
                                WallMs now);
// The source must exist, and must not be a directory that contains the target. Replacing one name of a file by another
// of its names changes nothing.
Result<NamedInode> rename_entry(Namespace& names, const Namespace::Place& from, const Namespace::Place& to,
                                Replacement replace, WallMs now);
// Swaps two existing entries, neither of which contains the other. quota_exceeded.
Result<> exchange_entries(Namespace& names, const Namespace::Place& one, const Namespace::Place& other, WallMs now);
Result<NamedInode> make_link(Namespace& names, const Namespace::Place& at, std::string_view target, Replacement replace,
                             WallMs now);
Result<NamedInode> make_link(Namespace& names, std::string_view path, std::string_view target, Replacement replace,
                             WallMs now);
// Sets the attributes that are given. The caller has checked their values.
void set_attributes(Namespace& names, InodeId id, const bus::Attributes& attributes);

// Frees `path` for an inode of this type and usage. The old entry is removed only after all checks have passed. `from` is
// the inode's old directory, as for check_quota(), or {0}.
Result<Namespace::Place> clear_place(Namespace& names, std::string_view path, FileType type, const Usage& more,
                                     InodeId from, const Replacement& replace, std::vector<InodeId>& dropped,
                                     WallMs now);

}  // namespace gfs::master
