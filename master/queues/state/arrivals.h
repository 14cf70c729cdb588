// Arrivals: decides which changes of the namespace give or withdraw the jobs of groups on directories.
//
// A group *covers* a file that has a name below its directory, if that name matches the group's pattern, and no
// component on the way begins with a dot. A complete file arrives when the group begins to cover it. A covered file
// arrives each time that it is completed.
//
// Pure. Lives during MasterState::apply().
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "master/namespace/namespace.h"
#include "master/queues/state/directory_groups.h"

namespace gfs::master {

class Arrivals {
 public:
  // `stamp`: as in DirectoryGroup::add().
  Arrivals(const Namespace& names, DirectoryGroups& groups, WallMs now, std::uint64_t stamp = 0)
      : names_(names), groups_(groups), now_(now), stamp_(stamp) {}

  // A `name` is the inode of an entry: a file, a further name of one, or the head of a tree.
  void note_added(InodeId name);
  // Returns the incomplete logs that a group has begun to cover.
  std::vector<InodeId> note_moved(InodeId name, const NamePlace& from);
  // Before the name is removed.
  void note_leaving(InodeId name);
  // Before expiry removes the name of a file.
  // Returns the names of the groups that have not processed the file.
  std::vector<std::string> note_expiring(InodeId name);

  void note_complete(InodeId file);
  void note_incomplete(InodeId file);
  // For a new group.
  void add_existing(InodeId directory, DirectoryGroup& group);

 private:
  using VisitGroup = std::function<void(InodeId top, DirectoryGroup& group)>;
  // Visits the groups on a directory and on all above it.
  void each_group_above(InodeId directory, const VisitGroup& visit);
  void each_group_covering(InodeId file, const VisitGroup& visit);
  void enter(InodeId top, DirectoryGroup& group, InodeId name, std::vector<InodeId>& logs);
  void leave(InodeId top, DirectoryGroup& group, InodeId name);

  const Namespace& names_;
  DirectoryGroups& groups_;
  const WallMs now_;
  const std::uint64_t stamp_;
};

// The path by which the group on `top` covers the file; empty if it does not.
std::string covered_path(const Namespace& names, InodeId top, const DirectoryGroup& group, InodeId file);
// invalid_argument: no name could match the pattern as its author expects.
Result<> check_match_pattern(std::string_view pattern);

}  // namespace gfs::master
