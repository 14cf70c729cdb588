// Recognizes the files whose last write a restored master has found on the chunkservers. Pure.
#pragma once

#include "master/expiry/state/write_order.h"
#include "master/state/state.h"

namespace gfs::master {

inline bool was_written_in_lost_log(const MasterState& state, InodeId file) {
  const WallMs restored = state.restored().cut().order;
  return restored != 0 && order_of(*state.names().inode(file)) == restored - 1;
}

}  // namespace gfs::master
