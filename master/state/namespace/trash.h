// Trash: removed trees that can still be restored, in the order in which they will be deleted.
//
// Pure: part of the state that the log rebuilds. Owned by Namespace, which has the inodes and entries.
#pragma once

#include <set>
#include <string>

#include "master/state/containers/inode_set.h"
#include "master/state/namespace/detached_inodes.h"

namespace gfs::master {

// As the time of removal, this marks an item that has skipped the trash and is only kept because a mount may have it
// open, or because a backup needs it. Such an item is not listed and cannot be restored.
inline constexpr WallMs kLingering = INT64_MAX;

struct TrashItem {
  InodeId inode;       // the head of the tree
  std::string path;    // before it was removed
  WallMs removed = 0;  // by the master's time
  WallMs until = 0;    // kNow: it is being deleted
};

// How long the trash keeps a removed tree, by the master's time. `until` 0: the tree is deleted at once.
struct TrashPeriod {
  WallMs since = 0, until = 0;
};

class Trash : public DetachedInodes<TrashItem> {
 public:
  static constexpr WallMs kNow = 1;

  void add(TrashItem item);
  void erase(InodeId item);
  Result<> check_loaded();
  const std::set<InodeId>& lingering() const { return lingering_; }
  // The files that `--remove` or expiry has removed, from log level 9 on. They accept no writes until they are restored.
  auto& barred(this auto& self) { return self.barred_; }
  std::vector<std::string> freeze_barred() const;
  Result<> load_barred(std::string_view piece);

  // Keeps an item at least until then.
  void extend(TrashItem item, WallMs until);
  // Makes an item impossible to restore, and due for deletion. Returns false if there is no such item.
  bool expire(InodeId item);
  // Postpones the deletion of all items that can still be restored to at least `until`.
  void postpone(WallMs until);
  std::string dump() const;

 private:
  std::set<InodeId> lingering_;  // derived from the rows
  InodeSet barred_;
};

}  // namespace gfs::master
