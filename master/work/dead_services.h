// DeadServices: finds the gateways, and the groups of workers, that have vanished without stopping cleanly.
//
// The log says that a service is running from its first report until it announces its end. When the reports stay away, the
// leader logs since when, so that an election does not restart the five minutes.
//
// Owned by WorkMonitor; pure: time is an argument.
#pragma once

#include <map>

#include "master/queues/group_monitor.h"
#include "master/work/work_review.h"

namespace gfs::master {

class DeadServices {
 public:
  explicit DeadServices(const GroupMonitor& groups) : groups_(groups) {}

  void note_heard(const WorkSubject& service, WallMs now) { heard_[service] = now; }
  // Call it before the review of groups.
  void review(WorkReview& review);

 private:
  // 0: this leader has not heard from it.
  WallMs last_heard(const WorkSubject& service) const;

  const GroupMonitor& groups_;
  std::map<WorkSubject, WallMs> heard_;
  WallMs began_ = 0;
};

}  // namespace gfs::master
