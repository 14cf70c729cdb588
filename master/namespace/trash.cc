#include "master/namespace/trash.h"

#include <vector>

namespace gfs::master {

void Trash::add(TrashItem item) {
  if (item.removed == kLingering) lingering_.insert(item.inode);
  DetachedInodes::add(std::move(item));
}

void Trash::erase(InodeId item) {
  lingering_.erase(item);
  DetachedInodes::erase(item);
}

Result<> Trash::check_loaded() {
  if (Result<> sound = DetachedInodes::check_loaded(); !sound) return sound;
  walk(0, {}, [this](const TrashItem& item) {
    if (item.removed == kLingering) lingering_.insert(item.inode);
    return true;
  });
  return {};
}

void Trash::extend(TrashItem item, WallMs until) {
  if (item.until >= until) return;
  erase(item.inode);
  item.until = until;
  add(std::move(item));
}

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
    if (item.removed != kLingering) due_earlier.push_back(item);
    return true;
  });
  for (TrashItem& item : due_earlier) extend(std::move(item), until);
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
