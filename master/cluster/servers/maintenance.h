// Whether a server is in maintenance: an operator has marked it, or it is refused for its version. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

// Whether the server's replicas wait for its upgrade. Those of a draining server do not, because it is to go.
inline bool awaits_upgrade(const MasterState& state, const ServerTable& servers, ServerId server, Instant now) {
  return servers.has_other_version(server, now) && !state.directives().drains(server);
}

// Returns when the maintenance ends, or nothing if the server is not in maintenance. `wall` is the master's time.
inline std::optional<Instant> maintenance_end(const MasterState& state, const ServerTable& servers, ServerId server,
                                              Instant now, WallMs wall) {
  std::optional<Instant> end;
  if (awaits_upgrade(state, servers, server, now)) end = servers.find(server)->upgrade_awaited_until;
  const Directive directive = state.directives().find(server, wall);
  if (directive.mark != bus::ServerMark::maint) return end;
  return std::max<Instant>(end.value_or(now), now + std::chrono::milliseconds(directive.until - wall));
}

inline bool in_maintenance(const MasterState& state, const ServerTable& servers, ServerId server, Instant now) {
  return maintenance_end(state, servers, server, now, state.time_at(now)).has_value();
}

}  // namespace gfs::master
