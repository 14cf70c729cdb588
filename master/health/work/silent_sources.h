// SilentSources: finds the directories in which nothing has been written for longer than expected.
//
// The state has the time of each one's last logged write. The log learns of appends up to a minute late, so shortly before
// a directory is due, the leader also asks the chunkservers which files are growing (live_sizes.h).
//
// Owned by WorkMonitor; pure: time is an argument.
#pragma once

#include <map>

#include "master/health/work/work_review.h"

namespace gfs::master {

class SilentSources {
 public:
  explicit SilentSources(const MasterState& state) : state_(state) {}

  // The file is longer than the log says.
  void note_growth(InodeId file, WallMs now);
  // Also for a write that a quota has refused, which shows that the source is alive.
  void note_activity(InodeId directory, WallMs now);
  // Returns whether note_growth() is needed now. Call it after the review of quotas, because they explain a silence.
  bool review(WorkReview& review);
  WallMs silence(InodeId directory, WallMs now) const;

 private:
  bool is_refused(const WorkReview& review, InodeId directory) const;

  const MasterState& state_;
  std::map<InodeId, WallMs> grown_;
};

}  // namespace gfs::master
