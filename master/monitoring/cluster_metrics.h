// The metrics of a cluster, of which only the master that leads knows. Pure.
#pragma once

#include <span>

#include "base/monitoring/sheet.h"
#include "bus/messages/client/group.h"
#include "bus/messages/client/master.h"
#include "bus/messages/client/repair.h"

namespace gfs::master {

// All series are there from the start, also those of servers that are lost.
void add_status(Sheet& sheet, const bus::ClusterStatus::Reply& status);
void add_groups(Sheet& sheet, std::span<const bus::ListGroups::Group> groups);
void add_repairs(Sheet& sheet, const bus::ListRepairs::Reply& repairs);
void add_servers(Sheet& sheet, const bus::ListServers::Reply& servers);

}  // namespace gfs::master
