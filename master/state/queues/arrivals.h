// Arrivals: decides which changes of the namespace give or withdraw the jobs of groups on directories.
//
// A group *covers* a file that has a name below its directory, if the group's rules admit every component on the way. A
// complete file arrives when the group begins to cover it, and each time that it is completed. In a group that settles,
// every change is an arrival instead, once the file has no claim and has been quiet.
//
// Pure. Lives during MasterState::apply().
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "master/state/namespace/namespace.h"
#include "master/state/queues/directory_groups.h"
#include "master/state/versions/write_claims.h"

namespace gfs::master {

class Arrivals {
 public:
  // `stamp`: as in DirectoryGroup::add().
  Arrivals(const Namespace& names, DirectoryGroups& groups, WallMs now, std::uint64_t stamp = 0,
           const WriteClaims* claims = nullptr)
      : names_(names), groups_(groups), now_(now), stamp_(stamp), claims_(claims) {}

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
  // These two are called from log level 8 on.
  void note_changed(InodeId file);
  void note_claims_changed(InodeId file);
  // Treats a covered file as if it had just come into the directory.
  void offer(DirectoryGroup& group, InodeId file, WallMs written = INT64_MAX);
  // For a new group.
  void add_existing(InodeId directory, DirectoryGroup& group);

 private:
  using VisitGroup = std::function<void(InodeId top, DirectoryGroup& group)>;
  // Visits the groups on a directory and on all above it.
  void each_group_above(InodeId directory, const VisitGroup& visit);
  void each_group_covering(InodeId file, const VisitGroup& visit);
  void enter(InodeId top, DirectoryGroup& group, InodeId name, std::vector<InodeId>& logs);
  void leave(InodeId top, DirectoryGroup& group, InodeId name);
  void set_due(DirectoryGroup& group, InodeId file, WallMs quiet_since);
  void leave_out(DirectoryGroup& group, InodeId file);

  const Namespace& names_;
  DirectoryGroups& groups_;
  const WallMs now_;
  const std::uint64_t stamp_;
  const WriteClaims* const claims_;
};

// The path by which the group on `top` covers the file; empty if it does not.
std::string covered_path(const Namespace& names, InodeId top, const DirectoryGroup& group, InodeId file);
// Visits each group that covers a name of the file.
using VisitCovering = std::function<void(const DirectoryGroup& group, InodeId name)>;
void each_covering(const Namespace& names, const DirectoryGroups& groups, InodeId file, const VisitCovering& visit);
// Visits the files that the group covers at or below `head`, given that it covers the place of `head`.
void walk_covered(const Namespace& names, const DirectoryGroup& group, InodeId head,
                  const std::function<void(InodeId file, const Inode& inode)>& visit);
// See bus::FileInfo::watched.
bool is_watched(const Namespace& names, const DirectoryGroups& groups, InodeId file);

}  // namespace gfs::master
