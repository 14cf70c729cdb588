// Machines: masters and chunkservers as an operator counts them. The leader names the machine of each master
// (master/log/consensus/machine_name.h); a chunkserver's machine has the server's name. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "bus/messages/client/master.h"
#include "bus/messages/client/masters.h"

namespace gfs::bus {

// The key of the master on machine NAME is called NAME-master, and that of its chunkserver NAME.
inline constexpr std::string_view kMasterKeySuffix = "-master";

struct Machine {
  std::string name;
  std::optional<ListMasters::Master> master;
  std::optional<ServerInfo> server;
};

// The name of the master's machine. If it has none, this is its address.
const std::string& name_of(const ListMasters::Master& master);

// Whether the master has stopped answering the leader.
bool is_away(const ListMasters::Master& master);

// Sorted by name. Every master and every server is in exactly one machine, and no two machines have the same name.
std::vector<Machine> machines_of(const std::vector<ListMasters::Master>& masters,
                                 const std::vector<ServerInfo>& servers);

}  // namespace gfs::bus
