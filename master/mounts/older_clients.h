// Lists the mounts and gateways that run an older version than this master, for `upgrade finalize`.
#pragma once

#include <string>
#include <vector>

#include "master/mounts/session_service.h"
#include "master/objects/gateway_reports.h"

namespace gfs::master {

// Returns at most 100 texts, such as "the mount pi2:/mnt/gfs (<0.7.0)". Both arguments outlive the task.
Task<std::vector<std::string>> list_older_clients(SessionService* mounts, const GatewayReports* gateways);

}  // namespace gfs::master
