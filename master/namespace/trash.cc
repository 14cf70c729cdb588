#include "master/namespace/trash.h"

#include <vector>

namespace gfs::master {

bool Trash::expire(InodeId item) {
  std::optional<TrashItem> found = find(item);
  if (!found) return false;
  erase(item);
  found->until = kNow;
  add(*std::move(found));
  return true;
}

void Trash::postpone(WallMs until) {
  std::vector<TrashItem> due_earlier;
  walk(kNow + 1, {}, [&](const TrashItem& item) {
    if (item.until >= until) return false;
    due_earlier.push_back(item);
    return true;
  });
  for (TrashItem& item : due_earlier) {
    erase(item.inode);
    item.until = until;
    add(std::move(item));
  }
}

std::string Trash::dump() const {
  std::string text;
  walk(0, {}, [&](const TrashItem& item) {
    text += fmt::format("trash {} until {} removed {} {}\n", item.inode, item.until, item.removed, item.path);
    return true;
  });
  return text;
}

}  // namespace gfs::master
