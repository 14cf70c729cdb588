// Copies of trees. The read-only copies are the snapshots, in a directory of their own.
//
// A copy has its own inodes, with all attributes of the source, including the times. The policies and quotas of
// directories are not copied: they belong to the place. Each name of a file becomes a separate file.
//
// Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "master/state/namespace/removal.h"

namespace gfs::master {

inline constexpr std::uint64_t kCopiedAtOnce = 50'000;  // names

// If this is not empty, the copy of a directory has only its regular files with these names, which are in ascending order.
using OnlyNames = std::span<const std::string>;

struct CopiedTree {
  InodeId head;
  std::vector<InodeId> files;  // of the copy, in the order in which files_below() returns those of the source
  Usage what;
};

// Copies a tree to a free path or, with `named`, to a snapshot of that name.
Result<CopiedTree> copy_tree(Namespace& names, std::string_view source, std::string_view target, bool named, WallMs now,
                             OnlyNames only = {});
// The error that copy_tree() would return: not_found, already_exists, invalid_argument (a copy into itself, or a bad
// name), quota_exceeded, too_large (the tree has more than `names_max` names, or there are too many snapshots).
// No quota applies to the snapshot of a `locked` schedule, because clients can set quotas.
Result<> check_copy(const Namespace& names, std::string_view source, std::string_view target, bool named,
                    std::uint64_t names_max = kCopiedAtOnce, OnlyNames only = {}, bool locked = false);
// The usage of a copy. A copy of the root does not contain the snapshots.
Usage copied_usage(const Namespace& names, InodeId source, OnlyNames only = {});
// Copies one inode, without its entries and chunks. `parent`: of the copy, which gets no entry there.
InodeId copy_inode(Namespace& names, InodeId source, InodeId parent);
// Gives a complete copy its name. The errors are those of check_copy() that concern the target.
Result<> name_copy(Namespace& names, InodeId head, const CopyRequest& request, WallMs taken, WallMs now, bool locked);
// The path that a copy gets.
std::string path_of_copy(std::string_view target, bool named);
// All files that a copy of the tree would have. The order is the same for the source and its copy.
std::vector<InodeId> files_below(const Namespace& names, InodeId head, OnlyNames only = {});
// If `held_until` is not 0, the tree stays until then as a hidden item of the trash.
Result<RemovedTree> remove_snapshot(Namespace& names, std::string_view name, WallMs now, WallMs held_until = 0);
// Makes these hidden snapshots due for deletion if their time would end before `until`.
void release_held_snapshots(Namespace& names, WallMs until);

}  // namespace gfs::master
