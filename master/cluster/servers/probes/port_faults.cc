#include "master/cluster/servers/probes/port_faults.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "master/cluster/servers/impaired_servers.h"

namespace gfs::master {

namespace {

// Each path appears twice: as a fault of its receiver, and as one of its sender.
std::vector<PortFault> possible_faults(const BrokenPaths& paths) {
  std::map<std::tuple<ServerId, bool, ServerPort>, std::vector<ServerId>> peers;
  for (const auto& [path, port] : paths) {
    peers[{path.to, true, port}].push_back(path.from);
    peers[{path.from, false, port}].push_back(path.to);
  }
  std::vector<PortFault> faults;
  for (auto& [key, others] : peers) {
    const auto& [server, inbound, port] = key;
    faults.push_back({server, inbound, port, std::move(others)});
  }
  return faults;
}

}  // namespace

std::vector<PortFault> find_port_faults(BrokenPaths paths, const std::vector<PortFault>& before) {
  std::map<ServerId, std::size_t> involved;
  for (const auto& [path, port] : paths) {
    ++involved[path.from];
    ++involved[path.to];
  }
  std::set<std::pair<ServerId, bool>> blamed;
  for (const PortFault& fault : before) blamed.emplace(fault.server, fault.inbound);
  const auto likelihood = [&](const PortFault& fault) {
    return std::tuple(fault.peers.size(), blamed.contains({fault.server, fault.inbound}), involved.at(fault.server),
                      fault.inbound);
  };
  std::vector<PortFault> faults;
  while (!paths.empty()) {
    PortFault fault = std::ranges::max(possible_faults(paths), {}, likelihood);
    for (const ServerId peer : fault.peers)
      paths.erase(fault.inbound ? ServerPath{peer, fault.server} : ServerPath{fault.server, peer});
    faults.push_back(std::move(fault));
  }
  return faults;
}

std::set<ServerId> servers_to_avoid(const std::vector<PortFault>& faults, std::size_t up) {
  std::set<ServerId> avoided;
  for (const PortFault& fault : faults) {
    if (fault.peers.size() > 1 || (fault.port == ServerPort::data && !avoided.contains(fault.peers.front())))
      avoided.insert(fault.server);
  }
  if (avoided.size() > up / 2 || avoided.size() + ImpairedServers::kMembersLeast > up) avoided.clear();
  return avoided;
}

}  // namespace gfs::master
