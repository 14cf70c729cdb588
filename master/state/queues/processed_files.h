// The removal of files whose jobs are done (bus::TakeFiles::remove). The leader plans, and the op checks again.
//
// Pure.
#pragma once

#include "master/state/expiry/expiry_ops.h"

namespace gfs::master {

// Returns a name of the file that a group wants removed. {0}: there is none, a group still needs the file, or it is open.
InodeId removable_name(const MasterState& state, InodeId file);

// Whether the file is removed after a job that has already begun, unless the log shows a change.
bool is_taken_for_removal(const MasterState& state, InodeId file);

struct RemoveProcessedOp {
  static constexpr OpTraits traits{"remove_processed"};
  static constexpr std::size_t kFilesMax = 128;
  std::vector<InodeId> files;
  WallMs keep = 0;  // as in RemoveOp
  std::vector<ExpireFilesOp::Mirror> mirrors = {};
  GFS_FIELDS(files, keep, mirrors);
};
Decision apply_op(StateUpdate& update, const RemoveProcessedOp& op);

}  // namespace gfs::master
