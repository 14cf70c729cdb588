// The cluster-wide metrics, which only the leader exports. Pure.
#pragma once

#include <span>

#include "base/monitoring/sheet.h"
#include "bus/messages/client/group.h"
#include "bus/messages/client/master.h"
#include "bus/messages/client/repair.h"

namespace gfs::master {

// Only this many groups and cursors have series of their own. A metrics token sees no other names on the web page.
inline constexpr std::size_t kGroupsWithSeries = 60, kCursorsWithSeries = 20;

// All series are exported from the start, including those of lost servers.
void add_status(Sheet& sheet, const bus::ClusterStatus::Reply& status);
void add_groups(Sheet& sheet, std::span<const bus::ListGroups::Group> groups);
void add_repairs(Sheet& sheet, const bus::ListRepairs::Reply& repairs);
void add_servers(Sheet& sheet, const bus::ListServers::Reply& servers);

}  // namespace gfs::master
