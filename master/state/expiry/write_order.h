// The order in which a size limit removes files: by the last write of their content.
//
// The order clock is the master's time plus the largest lead that the wall clock has ever had over it. It therefore never goes
// back, and unless a wall clock was ahead, it can be compared with that of another cluster or of a lost master.
//
// Pure.
#pragma once

#include <algorithm>

#include "master/state/namespace/inode_table.h"

namespace gfs::master {

// Files from before log level 7 are older than all others, and are ordered by their mtimes.
inline constexpr WallMs kBeforeAllWrites = -(WallMs{1} << 44);

inline WallMs order_of(const Inode& file) {
  if (file.order != 0) return file.order;
  return file.written != 0 ? file.written : kBeforeAllWrites + file.mtime;
}

// For people.
inline WallMs date_of_order(WallMs order) { return std::max<WallMs>(order < 0 ? order - kBeforeAllWrites : order, 1); }

}  // namespace gfs::master
