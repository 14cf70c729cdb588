// OutageFilter: makes one dead machine one message in a chat.
//
// A dead machine raises up to five health codes, and the text of each alert begins with the same summary. One of them
// stands for the outage: GFS_SERVERS_LOST, or GFS_MASTERS_AWAY if the chunkserver is not lost. The filter holds back the
// others like a mute, so they get no `resolved` message either. A code that outlasts the outage is reported after all.
//
// Pure: `now` is an argument.
#pragma once

#include "master/health/alerts/alert_planner.h"

namespace gfs::master {

class OutageFilter {
 public:
  // Returns the active subjects that are not to be reported now. Call it before each plan.
  std::set<AlertSubject> held_back(const HealthFacts& facts, const AlertPlanner::Health& health,
                                   const AlertPlanner& planner, Instant now);

 private:
  struct Hold {
    Instant until{};
    std::vector<AlertSubject> causes;  // at the last call
  };

  std::map<AlertSubject, Hold> holds_;
};

}  // namespace gfs::master
