// The web page's lists of mounts, gateways, mirrors, snapshot schedules, consumer groups, cursors and busy keys.
#pragma once

#include "bus/monitoring/rates.h"
#include "master/files/events/event_service.h"
#include "master/files/mounts/session_service.h"
#include "master/files/objects/gateway_reports.h"
#include "master/files/queues/group_monitor.h"
#include "master/files/services/snapshot_scheduler.h"

namespace gfs::master {

struct ActivitySources {
  SessionService& mounts;
  SnapshotScheduler& schedules;
  GroupMonitor& groups;
  EventService& events;
  GatewayReports& gateways;
  const WorkRecords& work;
};

// Returns JSON with at most 50 rows of each list, those with a problem first. Names that the viewer may not see are
// empty, and lists that it may not see are missing. `now` is the wall clock's time.
Task<std::string> activity_view(ActivitySources sources, bus::Rates::Keys keys, bus::Caller viewer, WallMs now);

}  // namespace gfs::master
