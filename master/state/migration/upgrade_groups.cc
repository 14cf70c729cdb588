#include "master/state/migration/upgrade_groups.h"

#include <ranges>

#include "master/state/state_update.h"

namespace gfs::master {

void upgrade_directory_groups(StateUpdate& update) {
  DirectoryGroups& groups = update.tables.directory_groups;
  Arrivals arrivals = update.arrivals();
  for (const DirectoryGroups::Key& key : std::views::keys(groups.all())) {
    DirectoryGroup& group = *groups.find(key);
    group.members().older = true;
    // The group gives no job for such a file, but records that it was left out.
    walk_covered(update.names, group, key.first, [&](InodeId file, const Inode& inode) {
      if (inode.incomplete && !group.settles()) arrivals.offer(group, file);
    });
  }
}

}  // namespace gfs::master
