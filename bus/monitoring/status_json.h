// The state of a cluster as `gfs-cli --json status` and /status show it. Programs rely on the names. Pure.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "bus/messages/client/master.h"

namespace gfs::bus {

// Returns the categories of space usage, with the names that appear in the output.
std::vector<std::pair<std::string, std::uint64_t>> shares_of(const ClusterStatus::Space& space);
nlohmann::ordered_json json_of(const ClusterStatus::Space& space);
// Says whether the other machines could take the data of the largest one. It is empty if no server has data.
std::string describe_largest_loss(const ClusterStatus::Room& room);
nlohmann::ordered_json json_of(const ClusterStatus::Room& room);
nlohmann::ordered_json json_of(const ClusterStatus::Reply& status);
// As in `server info`.
nlohmann::ordered_json json_of(const std::vector<DiskInfo>& disks);
// "ok", "full", "slow", "read-only", "failed"
std::string state_of(const DiskInfo& disk);

// Bytes that are not UTF-8 become U+FFFD.
std::string json_line(const nlohmann::ordered_json& json);

}  // namespace gfs::bus
