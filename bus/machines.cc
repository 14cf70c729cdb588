#include "bus/machines.h"

#include <algorithm>
#include <cstring>
#include <map>

namespace gfs::bus {

const std::string& name_of(const ListMasters::Master& master) {
  return master.machine.empty() ? master.address : master.machine;
}

bool is_away(const ListMasters::Master& master) {
  constexpr std::int64_t kSilentMs = 3000;  // longer than a round on the slowest supported hardware
  return master.heard_ms < 0 || master.heard_ms > kSilentMs;
}

std::vector<Machine> machines_of(const std::vector<ListMasters::Master>& masters,
                                 const std::vector<ServerInfo>& servers) {
  std::map<std::string, Machine> named;
  for (const ServerInfo& server : servers) {
    const bool usable = !server.name.empty() && !named.contains(server.name);
    named[usable ? server.name : server.server.text()].server = server;
  }
  for (const ListMasters::Master& master : masters) {
    const auto found = named.find(name_of(master));
    const bool usable = !name_of(master).empty() && (found == named.end() || !found->second.master);
    named[usable ? name_of(master) : hex(master.id)].master = master;
  }
  std::vector<Machine> all;
  for (auto& [name, machine] : named) {
    machine.name = name;
    all.push_back(std::move(machine));
  }
  std::ranges::sort(all, [](const Machine& one, const Machine& other) {
    return ::strverscmp(one.name.c_str(), other.name.c_str()) < 0;
  });
  return all;
}

}  // namespace gfs::bus
