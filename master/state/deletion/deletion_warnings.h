// The warnings about deleted files that health reports.
//
// Pure.
#pragma once

#include <string>
#include <vector>

#include "master/state/state.h"

namespace gfs::master {

struct DeletionWarning {
  std::string code, text;
  std::string path = {};  // of the directory or the file
};

// Returns the losses of the last day.
std::vector<DeletionWarning> recent_losses(const MasterState& state, WallMs now);

}  // namespace gfs::master
