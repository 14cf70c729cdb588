#include "master/mounts/mount_space.h"

#include <algorithm>

#include "master/namespace/rules.h"

namespace gfs::master {

namespace {

constexpr std::uint64_t kServerRoomMax = std::uint64_t{1} << 52;  // keeps the sums in range, whatever servers report
// Only the master's memory limits the number of files, but programs take 0 free inodes for a full disk.
constexpr std::uint64_t kFreeInodesShown = 1'000'000'000;
// Each file gets this share of what a quota has left, because other files may be growing unseen at the same time.
constexpr std::uint64_t kWritersOfQuota = 32;

void limit_to_quota(std::int64_t quota, std::uint64_t used, std::uint64_t& total, std::uint64_t& free) {
  if (quota < 0) return;
  const auto most = static_cast<std::uint64_t>(quota);
  total = std::min(total, most);
  free = std::min(free, most - std::min(most, used));
}

}  // namespace

// A server holds at most one replica of each byte, so X bytes fit if the sum of min(room, X) is at least replicas * X.
// That holds if, for each k below `replicas`, the servers without the k largest have room for the other replicas.
std::uint64_t replicated_room(const std::vector<std::uint64_t>& rooms, std::uint64_t replicas) {
  std::vector<std::uint64_t> sorted = rooms;
  std::ranges::sort(sorted);
  replicas = std::min<std::uint64_t>(replicas, sorted.size());
  if (replicas == 0) return 0;
  std::uint64_t sum = 0, fits = UINT64_MAX;
  for (std::size_t i = 0; i < sorted.size(); ++i) {
    sum += std::min(sorted[i], kServerRoomMax);
    const std::uint64_t larger = sorted.size() - 1 - i;
    if (larger < replicas) fits = std::min(fits, sum / (replicas - larger));
  }
  return fits;
}

bus::MountLook::Space space_for(const MasterState& state, const ServerTable& servers, InodeId directory,
                                std::uint32_t replicas, Instant now) {
  const Namespace& names = state.names();
  if (const std::int64_t own = effective_policy(names, directory).replicas; own > 0)
    replicas = static_cast<std::uint32_t>(own);
  std::vector<std::uint64_t> capacities, rooms;
  for (const auto& [id, server] : servers.all()) {
    if (!servers.up(id, now)) continue;
    capacities.push_back(server.capacity);
    rooms.push_back(server.free + server.quarantined_bytes);
  }
  bus::MountLook::Space space;
  space.total = replicated_room(capacities, replicas);
  space.free = std::min(space.total, replicated_room(rooms, replicas) + std::min(space.total, names.trashed().bytes));
  space.files_free = kFreeInodesShown;
  space.files = names.files() + names.directories() + kFreeInodesShown;
  for (InodeId at = directory; at.value != 0; at = names.inode(at)->parent) {
    const bus::Policy* policy = names.policies().find(at);
    if (policy == nullptr) continue;
    limit_to_quota(policy->quota_bytes, names.usage(at).bytes, space.total, space.free);
    limit_to_quota(policy->quota_files, names.usage(at).names(), space.files, space.files_free);
  }
  return space;
}

void add_room(bus::InodeRecord& record, const MasterState& state, const ServerTable& servers, Instant now) {
  if (record.type != FileType::file || record.parent.value == 0) return;
  std::uint32_t roomy = 0, full = 0;
  for (const auto& [id, server] : servers.all()) {
    if (servers.up(id, now)) ++(server.free >= state.chunk_size() ? roomy : full);
  }
  if (full > 0 && roomy <= record.replicas / 2) record.room = 0;
  const Namespace& names = state.names();
  std::uint64_t total = 0, free = UINT64_MAX;
  for (InodeId at = record.parent; at.value != 0; at = names.inode(at)->parent) {
    if (const bus::Policy* policy = names.policies().find(at))
      limit_to_quota(policy->quota_bytes, names.usage(at).bytes, total, free);
  }
  if (free != UINT64_MAX) record.room = std::min(record.room, free / kWritersOfQuota);
}

}  // namespace gfs::master
