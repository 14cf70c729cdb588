// DeadServices: finds the gateways, and the groups of workers, that have vanished without stopping cleanly.
//
// The log says that a service is running from its first report until it announces its end. When the reports stay away, the
// leader logs since when, so that an election does not restart the five minutes.
//
// The log also has the workers of a group, because a clean stop ends the group only if no other worker remains. A worker
// that vanishes remains until its report is overdue.
//
// Owned by WorkMonitor; pure: time is an argument.
#pragma once

#include <map>

#include "master/files/queues/group_monitor.h"
#include "master/health/work/work_review.h"

namespace gfs::master {

class DeadServices {
 public:
  explicit DeadServices(const GroupMonitor& groups) : groups_(groups) {}

  void note_heard(const WorkSubject& service, WallMs now) { heard_[service] = now; }
  void note_worker(ClientId worker, WallMs now) { workers_[worker] = now; }
  // Call it before the review of groups.
  void review(WorkReview& review);

 private:
  void review_workers(WorkReview& review, const WorkSubject& subject, const WorkService& group) const;
  // 0: this leader has not heard from it.
  WallMs last_heard(const WorkSubject& service) const;

  const GroupMonitor& groups_;
  std::map<WorkSubject, WallMs> heard_;
  std::map<ClientId, WallMs> workers_;  // the times of the reports that are not overdue
  WallMs began_ = 0;
};

}  // namespace gfs::master
