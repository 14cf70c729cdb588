// Ops on expiry, which removes the oldest whole files of a directory (op_traits.h).
#pragma once

#include "master/state/namespace/trash.h"
#include "master/state/op_traits.h"

namespace gfs::master {

// Sets the limits of a directory (ExpiryRule). `inherit` removes its rule.
struct SetExpiryOp {
  static constexpr OpTraits traits{"set_expiry"};
  std::string path;
  WallMs age = 0;
  std::uint64_t bytes = 0;
  bool inherit = false;
  GFS_FIELDS(path, age, bytes, inherit);
};
Result<> precheck(const MasterState& state, const SetExpiryOp& op);
Decision apply_op(StateUpdate& update, const SetExpiryOp& op);
void report(EventBuilder& events, const SetExpiryOp& op, const Decision& decision);

// Removes those of the files that the directory's rule still makes due, and the directories that this leaves empty.
struct ExpireFilesOp {
  static constexpr OpTraits traits{"expire_files"};
  struct File {
    InodeId inode;
    WallMs from = 0;       // ages_from(); a file that has been written since is skipped
    bool follows = false;  // from log level 8 on, it goes or stays with the file before it
    std::size_t unused_fields() const { return follows ? 0 : 1; }
    GFS_FIELDS(inode, from, follows);
  };
  struct Mirror {
    std::string name, source;  // the root is ""
    WallMs has_until = 0;      // it may lack files that arrived later
    GFS_FIELDS(name, source, has_until);
  };
  InodeId directory;
  std::vector<File> files;   // the oldest first
  std::uint64_t exempt = 0;  // bytes below the directory to which its rule does not apply
  WallMs keep = 0;           // as in RemoveOp
  std::vector<Mirror> mirrors = {};
  GFS_FIELDS(directory, files, exempt, keep, mirrors);
};
Decision apply_op(StateUpdate& update, const ExpireFilesOp& op);

// Removes a name, counts it in the decision, and returns the length of its path. A file that loses its last name is barred.
std::size_t discard_name(StateUpdate& update, InodeId name, TrashPeriod period, Decision& decision);
// The master's time since which this name has had its content.
WallMs arrival_of(const MasterState& state, InodeId name);
// Whether the mirror copies this name, and has not reported that it has its content.
bool may_lack(const ExpireFilesOp::Mirror& mirror, const MasterState& state, InodeId name);

}  // namespace gfs::master
