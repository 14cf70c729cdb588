// Recognizes the files whose last write a restored master has found on the chunkservers. Pure.
#pragma once

#include "bus/files/restored_order.h"
#include "master/state/expiry/write_order.h"
#include "master/state/state.h"

namespace gfs::master {

inline bool was_written_in_lost_log(const MasterState& state, InodeId file) {
  return RestoredOrder(state.restored().cut().order).is_of_lost_log(order_of(*state.names().inode(file)));
}

}  // namespace gfs::master
