// PortLoop: finds chunkservers whose control or data port is blocked, inbound or outbound.
//
// Such a server sends heartbeats, and writes through it even succeed, but only after timeouts. The loop has chunkservers
// probe each other (path_table.h), and passes the faults (port_faults.h) to ImpairedServers, for placement and health.
// Only probes are evidence, so a client with a firewall of its own cannot put the blame on a server.
//
// This is soft state. A new leader probes all servers at once.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "master/cluster/servers/probes/port_faults.h"
#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

class PortLoop {
 public:
  PortLoop(const MasterState& state, ServerTable& servers, bus::Endpoint& endpoint)
      : state_(state), servers_(servers), endpoint_(endpoint), paths_(2 * servers.clocks().suspect_after) {}

  // Runs until it is cancelled.
  Task<> run();
  // Has this path probed soon.
  void suspect(ServerPath path);
  // If the heartbeat reports delayed writes, the paths between the members of such a chunk are probed soon.
  void note_delays(const bus::Heartbeat& beat);

 private:
  Instant now() const { return endpoint_.executor().now(); }
  bool takes_part(ServerId server) const;
  void update_paths();
  Task<PathTable::Outcome> probe(PathTable::Probe due);
  void publish_faults();
  ImpairedServers::Blockage describe(const PortFault& fault) const;

  // Set once.
  const MasterState& state_;
  ServerTable& servers_;
  bus::Endpoint& endpoint_;

  // State.
  PathTable paths_;
  std::vector<PortFault> faults_;
  TaskGroup probes_;
};

}  // namespace gfs::master
