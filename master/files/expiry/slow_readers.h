// The mirrors and consumer groups that expiry may overtake.
//
// Pure.
#pragma once

#include <vector>

#include "master/state/deletion/deletion_warnings.h"
#include "master/state/expiry/expiry_ops.h"

namespace gfs::master {

// Reads the reports that mirrors keep in their cursors (client_cli/mirror/state/marker.h).
std::vector<ExpireFilesOp::Mirror> known_mirrors(const Cursors& cursors);

struct ExpiringTree {
  InodeId holder;
  WallMs lifetime = 0;
  WallMs newest = 0;                                // the arrival of its latest file
  std::vector<ExpireFilesOp::Mirror> mirrors = {};  // that copy some of it
};
// Warns of each reader for which files have waited for three quarters of their lifetime.
std::vector<DeletionWarning> slow_readers(const MasterState& state, const ExpiringTree& tree, WallMs now);

}  // namespace gfs::master
