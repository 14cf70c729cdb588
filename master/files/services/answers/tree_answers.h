// Computes the replies to queries about whole trees. Masters and shadows share these functions. Pure.
#pragma once

#include "bus/messages/client/tree.h"
#include "master/state/state.h"

namespace gfs::master {

// One page of at most kPageMax entries.
Result<bus::ListTree::Reply> answer(const MasterState& state, const bus::ListTree& ask);
// Scans at most kNamesScannedMax names per page, and does not enter directories without subdirectories.
Result<bus::ListUsage::Reply> answer(const MasterState& state, const bus::ListUsage& ask);

}  // namespace gfs::master
