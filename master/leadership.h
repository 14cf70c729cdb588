// Leadership: the pieces of each part that exist only on the leader. They make all decisions, and serve clients and
// chunkservers.
//
// It is created when this master is elected and destroyed when it loses the leadership, so its in-memory state never
// outlives a term. A single master keeps it for its whole run. Owned by Master; lives on its loop.
#pragma once

#include <functional>

#include "master/migration/level_upgrade.h"
#include "master/replica.h"

namespace gfs::master {

class Leadership {
 public:
  // `gossip` is null if this master does not gossip.
  Leadership(Replica& replica, bus::Bus* gossip, std::function<void(Error)> fatal);
  ~Leadership();

  // Checks whether another master has replaced this one. A single master calls it before it listens.
  Task<> check() { co_await cluster_.lead.ask_first(); }
  // Starts to serve clients and chunkservers, and starts the background loops. If an earlier version wrote the log,
  // clients and most loops wait until its level is raised.
  void start(ClusterPart::Addresses addresses);
  // Commits what is queued for the log.
  Task<> close();
  Task<> leave_gossip();
  // Fails if this master is superseded, its group has lost entries, or the log level is not raised yet. It then serves
  // clients only what they need to find out why.
  Result<> check_serving() const;

  // For monitoring: the cluster as this master sees it.
  Task<> observe(Sheet& sheet) { return health_.observe(sheet); }
  Task<bus::ClusterStatus::Reply> status() { return files_.admin.status({}, {}); }
  template <class Request>
  Task<typename Request::Reply> for_page(Request ask) {
    return health_.for_page(std::move(ask));
  }

 private:
  Task<> upgrade_and_start_loops();
  void start_loops();

  Replica& replica_;
  LogPart::Leader log_;
  ClusterPart::Leader cluster_;
  FilesPart::Leader files_;
  HealthPart::Leader health_;
  LevelUpgrade upgrade_;
  TaskGroup tasks_;
};

}  // namespace gfs::master
