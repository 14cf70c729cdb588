// Explains the broken paths between chunkservers with few faults, and decides which servers writers should avoid.
//
//   broken paths      fault                        avoided
//   a -> c, b -> c    c, inbound                   c
//   a -> b, a -> c    a, outbound                  a
//   a -> c            c, inbound, only from a      c for the data port. For the control port none, because another
//                                                  member can be the primary (layout/planning/failure_reports.h).
//   all               a, b and c, inbound          none, because too few servers would remain
//
// Pure.
#pragma once

#include <set>
#include <vector>

#include "master/cluster/servers/probes/path_table.h"

namespace gfs::master {

struct PortFault {
  ServerId server;
  bool inbound = true;  // false: the server cannot reach that port of its peers
  ServerPort port = ServerPort::data;
  std::vector<ServerId> peers = {};
  bool operator==(const PortFault&) const = default;
};

// The faults with the most paths come first. Among equal explanations, one from `before` is kept, so that the blame does
// not move to a healthy server while the paths of a repaired one open one after the other.
std::vector<PortFault> find_port_faults(BrokenPaths paths, const std::vector<PortFault>& before);

// `up` is the number of servers that are up. At most half of them are avoided, and two remain; otherwise none is.
std::set<ServerId> servers_to_avoid(const std::vector<PortFault>& faults, std::size_t up);

}  // namespace gfs::master
