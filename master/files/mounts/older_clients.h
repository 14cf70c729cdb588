// Lists the chunkservers, mounts and gateways that run an older version than this master, for `upgrade finalize`.
#pragma once

#include <string>
#include <vector>

#include "gossip/gossip_service.h"
#include "master/cluster/servers/server_table.h"
#include "master/files/mounts/session_service.h"
#include "master/files/objects/gateway_reports.h"

namespace gfs::master {

// Returns at most 100 texts, such as "the mount pi2:/mnt/gfs (version <0.7.0)". The arguments outlive the task.
// `swim` is null if this master does not gossip.
Task<std::vector<std::string>> list_older_clients(const ServerTable* servers, const gossip::Swim* swim,
                                                  SessionService* mounts, const GatewayReports* gateways);

}  // namespace gfs::master
