// Reports changes of the cluster's health as live events, while a subscriber wants them.
#pragma once

#include "master/files/events/live_events.h"
#include "master/files/services/admin_service.h"

namespace gfs::master {

// Runs until it is cancelled. The arguments outlive it.
Task<> report_health_changes(Executor* executor, AdminService* admin, LiveEvents* live);

}  // namespace gfs::master
