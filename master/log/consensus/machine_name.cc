#include "master/log/consensus/machine_name.h"

#include <set>

#include "bus/host_address.h"
#include "bus/listen_address.h"
#include "bus/machines.h"

namespace gfs::master {

namespace {

// Empty if it has no key, or one with a generated name.
std::string chosen_key_name(const MasterState& state, MasterId master) {
  const std::string node = hex(master);
  for (const auto& [key, one] : state.keys().all()) {
    if (one.role != bus::kMaster || one.node != node) continue;
    constexpr std::string_view kGenerated = "master-";  // then six characters of a key, or eight of an id
    const bool generated = one.name.starts_with(kGenerated) && one.name.size() >= kGenerated.size() + 6;
    return generated && !one.name.ends_with(bus::kMasterKeySuffix) ? std::string() : one.name;
  }
  return {};
}

std::string name_of_server_on(const MasterState& state, std::string_view host) {
  std::string name;
  std::set<bus::Address> addresses;
  for (const auto& [id, known] : state.servers()) {
    if (known.name.empty() || bus::host_of(known.control) != host) continue;
    if (!addresses.insert(known.control).second) return {};    // one of them is a dead machine that had this address
    if (name.empty() || known.name < name) name = known.name;  // pi1 rather than pi1-2
  }
  return name;
}

// All daemons on loopback share a host, so the host does not identify a machine. The first master has no token that
// names its machine. If each other master has one, it belongs to the only chunkserver that is left without a master.
std::string name_of_remaining_server(const MasterState& state, const bus::MasterInfo& master) {
  std::set<std::string> names;
  for (const auto& [id, known] : state.servers()) {
    if (bus::host_of(known.control) == bus::host_of(master.address)) names.insert(known.name);
  }
  for (const bus::MasterInfo& other : state.masters()) {
    if (other.id == master.id || bus::host_of(other.address) != bus::host_of(master.address)) continue;
    const std::string key = chosen_key_name(state, other.id);
    if (!key.ends_with(bus::kMasterKeySuffix)) return {};
    names.erase(key.substr(0, key.size() - bus::kMasterKeySuffix.size()));
  }
  return names.size() == 1 ? *names.begin() : std::string();
}

}  // namespace

std::string machine_name(const MasterState& state, const bus::MasterInfo& master) {
  std::string key = chosen_key_name(state, master.id);
  if (key.size() > bus::kMasterKeySuffix.size() && key.ends_with(bus::kMasterKeySuffix))
    return key.substr(0, key.size() - bus::kMasterKeySuffix.size());
  const std::string_view host = bus::host_of(master.address);
  const bool own_host = !host.empty() && !bus::only_local(master.address);
  if (std::string server = own_host ? name_of_server_on(state, host) : ""; !server.empty()) return server;
  if (!key.empty()) return key;
  if (own_host) return std::string(host);
  if (host.empty()) return hex(master.id);
  const std::string server = name_of_remaining_server(state, master);
  return server.empty() ? master.address.substr(master.address.find("//") + 2) : server;
}

}  // namespace gfs::master
