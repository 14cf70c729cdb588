#include "bus/monitoring/status_json.h"

#include <fmt/format.h>

#include "base/units.h"

namespace gfs::bus {

std::vector<std::pair<std::string, std::uint64_t>> shares_of(const ClusterStatus::Space& space) {
  return {{"files", space.files},           {"snapshots", space.snapshots}, {"trash", space.trash},
          {"quarantine", space.quarantine}, {"dead", space.dead},           {"other", space.other}};
}

nlohmann::ordered_json json_of(const ClusterStatus::Space& space) {
  nlohmann::ordered_json json;
  for (const auto& [name, bytes] : shares_of(space)) json[name] = bytes;
  return json;
}

std::string describe_largest_loss(const ClusterStatus::Room& room) {
  if (room.largest.empty()) return {};
  const std::string data = fmt::format("the {} of {}", format_size(room.largest_bytes), room.largest);
  if (room.too_few_servers) return fmt::format("the other machines could not take {}: they are too few", data);
  if (room.largest_missing > 0)
    return fmt::format("the other machines could not take {}: they lack {} of disk space", data,
                       format_size(room.largest_missing));
  return "the other machines could take " + data;
}

nlohmann::ordered_json json_of(const ClusterStatus::Room& room) {
  nlohmann::ordered_json json{{"free", room.free}, {"missing", room.missing}};
  if (room.largest.empty()) return json;
  json["largest"] = {{"name", room.largest},
                     {"bytes", room.largest_bytes},
                     {"missing", room.largest_missing},
                     {"fits", room.largest_missing == 0 && !room.too_few_servers}};
  return json;
}

nlohmann::ordered_json json_of(const ClusterStatus::Reply& s) {
  nlohmann::ordered_json json{
      {"cluster", s.cluster.text()},
      {"health", s.health},
      {"codes", s.codes},
      {"master", {{"address", s.address}, {"term", s.term}, {"index", s.index}}},
      {"servers", {{"up", s.up}, {"suspect", s.suspect}, {"lost", s.lost}}},
      {"files", s.files},
      {"chunks",
       {{"total", s.chunks_total},
        {"full", s.chunks_full},
        {"under", s.chunks_under},
        {"lost", s.chunks_lost},
        {"corrupt", s.chunks_corrupt}}},
      {"used", s.used},
      {"capacity", s.capacity},
      {"trash", {{"items", s.trash_items}, {"files", s.trash_files}, {"bytes", s.trash_bytes}}}};
  if (s.space != ClusterStatus::Space()) json["space"] = json_of(s.space);
  if (s.room.known) json["room"] = json_of(s.room);
  if (s.masters > 1) json["masters"] = {{"total", s.masters}, {"spare", s.masters_spare}};
  if (s.follows.empty()) return json;
  json["role"] = "shadow";
  json["follows"] = s.follows;
  json["behind_ms"] = s.behind_ms;
  return json;
}

std::string state_of(const DiskInfo& disk) {
  switch (disk.state) {
    case DiskState::ok:
      return disk.full ? "full" : "ok";
    case DiskState::slow:
      return "slow";
    case DiskState::read_only:
      return "read-only";
    case DiskState::failed:
      return "failed";
  }
  return fmt::format("state {}", static_cast<int>(disk.state));  // sent by a newer version
}

nlohmann::ordered_json json_of(const std::vector<DiskInfo>& all) {
  nlohmann::ordered_json disks = nlohmann::ordered_json::array();
  for (const DiskInfo& one : all) {
    disks.push_back({{"name", one.name},
                     {"disk", one.disk.nil() ? "" : one.disk.text()},
                     {"state", state_of(one)},
                     {"full", one.full},
                     {"reason", one.reason},
                     {"capacity", one.capacity},
                     {"used", one.used},
                     {"free", one.free},
                     {"chunks", one.chunks},
                     {"errors", one.errors}});
  }
  return disks;
}

std::string json_line(const nlohmann::ordered_json& json) {
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace gfs::bus
