// Trash: removed trees that can still be restored, in the order in which they will be deleted.
//
// Pure: part of the state that the log rebuilds. Owned by Namespace, which has the inodes and entries.
#pragma once

#include <string>

#include "master/namespace/detached_inodes.h"

namespace gfs::master {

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

  // Makes an item impossible to restore, and due for deletion. Returns false if there is no such item.
  bool expire(InodeId item);
  // Postpones the deletion of all items that can still be restored to at least `until`.
  void postpone(WallMs until);
  std::string dump() const;
};

}  // namespace gfs::master
