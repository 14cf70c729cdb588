#include "master/files/mounts/subtree_changes.h"

#include <algorithm>
#include <utility>

#include "base/map_lookup.h"

namespace gfs::master {

void SubtreeChanges::Change::merge(const Change& other) {
  stamp = std::max(stamp, other.stamp);
  quiet_from = std::max(quiet_from, other.quiet_from);
}

bool SubtreeChanges::note(InodeId directory, std::uint64_t mount, Change change, Instant now) {
  if (directories_.size() >= kDirectoriesMax) make_room(now);
  Directory& entry = directories_[directory.value];
  if (std::exchange(entry.last_mount, mount) != mount) entry.by_others.merge(std::exchange(entry.by_last_mount, {}));
  const bool is_new = change.stamp > entry.by_last_mount.stamp;
  entry.by_last_mount.merge(change);
  return is_new;
}

SubtreeChanges::Change SubtreeChanges::foreign_to(std::uint64_t mount, InodeId directory) const {
  Change change = everywhere_;
  if (const Directory* entry = find_or_null(directories_, directory.value)) {
    change.merge(entry->by_others);
    if (entry->last_mount != mount) change.merge(entry->by_last_mount);
  }
  return change;
}

// Forgetting a quiet directory only outdates caches. Forgetting a busy one also postpones all leases.
void SubtreeChanges::make_room(Instant now) {
  for (const Instant limit : {now, Instant::max()}) {
    std::erase_if(directories_, [&](const auto& one) {
      Change change = one.second.by_others;
      change.merge(one.second.by_last_mount);
      if (change.quiet_from > limit) return false;
      everywhere_.merge(change);
      return true;
    });
    if (directories_.size() <= kDirectoriesMax / 2) return;
  }
}

}  // namespace gfs::master
