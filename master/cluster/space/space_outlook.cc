#include "master/cluster/space/space_outlook.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace gfs::master {

namespace {

// The count of a small table is this old at most. Reports change it even while the log does not grow.
constexpr Duration kCountedAge = 1s, kCountedAgeWhenIdle = 5s;

}  // namespace

SpaceOutlook::SpaceOutlook(Sources from)
    : from_(std::move(from)),
      census_(from_.state, from_.servers, from_.dead_bytes),
      live_bytes_(live_bytes()),
      trashed_bytes_(from_.state.names().trashed().stored()),
      deleted_bytes_(static_cast<std::int64_t>(trashed_bytes_)) {}

std::uint64_t SpaceOutlook::live_bytes() const {
  const Namespace& names = from_.state.names();
  const InodeId snapshots = names.snapshots().directory();
  return names.usage(Namespace::kRoot).stored() - (snapshots.value != 0 ? names.usage(snapshots).stored() : 0);
}

void SpaceOutlook::note_applied(const std::vector<DroppedChunk>& dropped) {
  // The running pass will not find these chunks in the trash, so they must not be subtracted from its result.
  for (const DroppedChunk& chunk : dropped) {
    if (!census_.has_yet_to_reach(chunk.handle)) continue;
    const std::int64_t bytes = in_file_bytes(static_cast<std::int64_t>(chunk.length * chunk.members.size()));
    census_.lower_mark(bytes);
    begun_.trashed -= bytes;
  }
  const std::uint64_t live = live_bytes(), trashed = from_.state.names().trashed().stored();
  const std::uint64_t deleted = live_bytes_ - std::min(live_bytes_, live);
  deleted_bytes_ += static_cast<std::int64_t>(deleted);
  has_deleted_ = has_deleted_ || deleted > 0 || trashed != trashed_bytes_;
  live_bytes_ = live;
  trashed_bytes_ = trashed;
}

std::int64_t SpaceOutlook::in_file_bytes(std::int64_t replica_bytes) const {
  const std::size_t replicas = std::clamp<std::size_t>(from_.state.servers().size(), 1, std::max(from_.replicas, 1U));
  return replica_bytes / static_cast<std::int64_t>(replicas);
}

std::int64_t SpaceOutlook::not_garbage_yet() const {
  return deleted_bytes_ - in_file_bytes(from_.garbage.dropped_bytes());
}

void SpaceOutlook::advance(Instant now) {
  if (!census_.is_walking()) begun_ = {.trashed = static_cast<std::int64_t>(trashed_bytes_), .deleted = deleted_bytes_};
  if (!census_.advance(now, not_garbage_yet())) return;
  // The pass has also found some of the files that were removed while it ran.
  const std::int64_t found = in_file_bytes(static_cast<std::int64_t>(census_.last().space.trash));
  counted_late_ = std::clamp<std::int64_t>(found - begun_.trashed, 0, deleted_bytes_ - begun_.deleted);
  counted_at_ = now;
  publish();
}

void SpaceOutlook::refresh(Instant now) {
  const Duration age = from_.state.index() != counted_index_ ? kCountedAge : kCountedAgeWhenIdle;
  if (has_deleted_ || not_garbage_yet() != census_.last().mark || now - age >= counted_at_) count(now);
}

void SpaceOutlook::count(Instant now) {
  if (!census_.is_small()) return;
  census_.count(now, not_garbage_yet());
  counted_at_ = now;
  counted_late_ = 0;
  counted_index_ = from_.state.index();
  has_deleted_ = false;
  publish();
}

void SpaceOutlook::publish() {
  std::map<ServerId, std::uint64_t> removed;
  for (const auto& [set, bytes] : census_.last().sets) {
    for (const ServerId holder : set.holders) removed[holder] += bytes.removed;
  }
  for (const auto& [id, server] : from_.servers.all()) from_.servers.note_removed(id, removed[id]);
}

bool SpaceOutlook::is_present(ServerId server, Instant now) const {
  const std::string_view state = from_.servers.state(server, now);
  return (state == "up" || state == "suspect") && !from_.state.directives().drains(server);
}

SpaceOutlook::FileSpace SpaceOutlook::for_files(std::uint32_t replicas, Instant now) {
  refresh(now);
  FileSpace space;
  std::vector<std::uint64_t> capacities, rooms;
  for (const auto& [id, server] : from_.servers.all()) {
    if (!is_present(id, now)) continue;
    if (!from_.garbage.has_figures(id)) {
      if (from_.servers.overdue(id, now)) continue;  // what an earlier leadership knew of it lacks its garbage
      space.partial = true;
    }
    if (server.session.nil()) continue;
    capacities.push_back(server.capacity);
    rooms.push_back(server.account().after_purging());
  }
  space.total = replicated_room(std::move(capacities), replicas);
  const std::int64_t free = static_cast<std::int64_t>(replicated_room(std::move(rooms), replicas)) + not_garbage_yet() -
                            census_.last().mark - counted_late_;
  space.free = std::min<std::uint64_t>(std::max<std::int64_t>(free, 0), space.total);
  return space;
}

const SpaceCensus::Space& SpaceOutlook::shares(Instant now) {
  count(now);
  return census_.last().space;
}

RepairServers SpaceOutlook::repair_servers(const std::set<ServerId>& leaving, Instant now) const {
  RepairServers found;
  const WallMs time = from_.state.time_at(now);
  for (const auto& [id, server] : from_.servers.all()) {
    if (leaving.contains(id) || !is_present(id, now)) continue;
    found.staying.insert(id);
    if (server.session.nil() || from_.state.directives().spared(id, time)) continue;
    if (server.space.space().capacity == 0 && !server.disks.empty()) continue;  // none of its disks can be written
    const SpaceAccount account = server.account();
    found.takers[id] = account.now.capacity == 0 ? UINT64_MAX : account.spare_after_purging();
  }
  return found;
}

RepairForecast SpaceOutlook::due(Instant now) {
  refresh(now);
  RepairServers servers = repair_servers({}, now);
  for (const auto& [id, server] : from_.servers.all()) {
    if (from_.clock.awaits(id)) servers.staying.insert(id);
  }
  return forecast_repair(census_.last().sets, std::move(servers));
}

RepairForecast SpaceOutlook::without(const std::set<ServerId>& leaving, Instant now) {
  refresh(now);
  return forecast_repair(census_.last().sets, repair_servers(leaving, now));
}

bus::ClusterStatus::Room SpaceOutlook::room(Instant now) {
  const FileSpace files = for_files(from_.replicas, now);
  bus::ClusterStatus::Room room{.known = true, .free = files.free};
  if (files.partial) return room;
  room.missing = due(now).missing;
  add_largest(room, now);
  return room;
}

void SpaceOutlook::add_largest(bus::ClusterStatus::Room& room, Instant now) {
  std::map<ServerId, std::uint64_t> kept;
  for (const auto& [set, bytes] : census_.last().sets) {
    for (const ServerId holder : set.holders) kept[holder] += bytes.kept;
  }
  ServerId largest;
  for (const auto& [id, known] : from_.state.servers()) {
    const std::string& name = known.name.empty() ? known.control : known.name;
    const bool is_larger = kept[id] > room.largest_bytes || (kept[id] == room.largest_bytes && name < room.largest);
    if (!is_larger || !is_present(id, now)) continue;
    largest = id;
    room.largest = name;
    room.largest_bytes = kept[id];
  }
  if (largest.nil()) return;
  const RepairForecast forecast = without({largest}, now);
  room.largest_missing = forecast.missing;
  room.too_few_servers = forecast.unplaceable > 0;
}

}  // namespace gfs::master
