// OverdueWork: finds the consumer groups and the watchers that do not keep up.
//
// Both follow one rule for their due time. Work is overdue when the oldest piece has waited for longer, and stays so until
// that wait has halved. The first backlog is never overdue while it shrinks.
//
// Owned by WorkMonitor; pure: time is an argument.
#pragma once

#include <map>

#include "master/files/queues/group_monitor.h"
#include "master/health/work/cursor_lags.h"
#include "master/health/work/work_review.h"

namespace gfs::master {

class OverdueWork {
 public:
  OverdueWork(GroupMonitor& groups, const CursorLags& cursors) : groups_(groups), cursors_(cursors) {}

  // Call it after the review of dead services.
  void review(WorkReview& review);

 private:
  struct Backlog {
    bool is_empty = true;
    WallMs waited = 0;
    std::uint64_t size = 0;  // in any unit
  };
  // The smallest size of a first backlog, and when it was reached.
  struct Lowest {
    std::uint64_t size = 0;
    WallMs time = 0;
  };

  void review_group(WorkReview& review, const WorkSubject& group, const GroupMonitor::Activity& activity);
  void review_cursor(WorkReview& review, const WorkSubject& cursor, const WorkService& service);
  bool is_overdue(WorkReview& review, const WorkSubject& subject, const Backlog& backlog);

  GroupMonitor& groups_;
  const CursorLags& cursors_;
  std::map<WorkSubject, Lowest> lowest_;
};

}  // namespace gfs::master
