// Operations that remove names. A removed tree either becomes an item of the trash or is deleted at once. The trash is
// deleted later, leaf by leaf.
//
// Pure.
#pragma once

#include <string_view>
#include <vector>

#include "master/state/namespace/namespace.h"

namespace gfs::master {

// A tree with more names or chunks than this passes through the trash even if it is not to be kept. It cannot be
// restored then.
inline constexpr std::uint64_t kRemovedAtOnce = 1000;

struct RemovedTree {
  std::vector<InodeId> files;  // their chunks belong to no file now
  Usage what;                  // of the tree, including its head
  InodeId item;                // in the trash; {0}: the tree is not kept
};

Result<RemovedTree> remove_entry(Namespace& names, std::string_view path, bool recursive, TrashPeriod kept, WallMs now);
// Removes an existing entry without any check. A file that has another live name does not use the trash.
RemovedTree discard_entry(Namespace& names, const Namespace::Place& at, TrashPeriod kept, WallMs now,
                          bool replaced = false);
// Keeps an inode without a live name at least until then. stale_version: it was due for deletion at `due`.
Result<> keep_removed(Namespace& names, InodeId id, WallMs due, WallMs until);
// not_found: the item is gone, or its time had ended at `due`, the master's time.
Result<TrashItem> find_restorable(const Namespace& names, InodeId item, WallMs due);
// Moves such an item out of the trash to a free path. `parents`: creates missing directories.
Result<InodeId> restore_item(Namespace& names, InodeId item, std::string_view path, bool parents, WallMs due,
                             WallMs now, bool ignores_quotas);
// Gives the directories between `existing` and a restored item the owner of `existing`, and its mode.
void inherit_access(Namespace& names, InodeId item, InodeId existing);
// Whether inherit_access() would give this directory the owner and mode that it has.
bool has_inherited_access(const Namespace& names, InodeId directory);
// Deletes a detached tree permanently, and adds the files that are gone at once to `files`.
void drop_tree(Namespace& names, InodeId id, std::string_view path, std::vector<InodeId>& files, WallMs now);

// Returns a file or an empty directory in the item's tree, possibly the item itself.
InodeId leaf_of(const Namespace& names, InodeId item);
// Deletes such a leaf. Returns the number of directories that were updated.
std::size_t erase_leaf(Namespace& names, InodeId leaf, InodeId item);

// The trash as users see it: without the lingering items.
struct TrashTotals {
  std::size_t items = 0;
  Usage usage;
};
TrashTotals trash_totals(const Namespace& names);

}  // namespace gfs::master
