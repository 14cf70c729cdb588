// Walks the tree to which an expiry rule applies, in steps that do not delay other requests.
//
// Runs on the master's loop.
#pragma once

#include <functional>

#include "base/runtime/executor.h"
#include "master/state/state.h"

namespace gfs::master {

struct ExpiryScan {
  InodeId holder;
  InodeId ignored_rule = {};  // a directory that is walked although it has a rule of its own
  std::function<void(InodeId file)> on_file;
  std::function<void(InodeId entry)> on_exempt;  // a directory with its own rule, or an entry of gfs
};

// Everything that stays in place meanwhile is visited once. The snapshots are not.
Task<> scan_for_expiry(const MasterState* state, Executor* executor, ExpiryScan scan);

}  // namespace gfs::master
