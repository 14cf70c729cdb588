// RestoredOrder: what the order of a file (bus::FileInfo::written_ms) says about the last restore of its cluster.
//
//   ... in the backup, or fetched │ written in the lost log │ written after the restore ...
//
// The master and the mirror share this rule. Pure.
#pragma once

#include <algorithm>

#include "base/time.h"

namespace gfs {

class RestoredOrder {
 public:
  // `restored` is the lowest order of a write after the restore; 0: there was no restore.
  explicit RestoredOrder(WallMs restored) : restored_(restored) {}

  bool is_of_lost_log(WallMs order) const { return restored_ != 0 && order == lost_log(); }
  bool precedes_lost_log(WallMs order) const { return order < lost_log(); }
  // The order of a file in which the restored master has found a write.
  WallMs with_lost_write(WallMs order) const { return std::max(order, lost_log()); }
  // The order of a file that is fetched from a mirror.
  WallMs as_fetched(WallMs order) const { return restored_ == 0 ? order : std::min(order, lost_log() - 1); }

 private:
  WallMs lost_log() const { return restored_ - 1; }

  WallMs restored_;
};

}  // namespace gfs
