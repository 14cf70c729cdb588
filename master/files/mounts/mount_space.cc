#include "master/files/mounts/mount_space.h"

#include <algorithm>

#include "master/state/namespace/rules.h"

namespace gfs::master {

namespace {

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

bus::MountLook::Space space_for(const MasterState& state, SpaceOutlook& outlook, InodeId directory,
                                std::uint32_t replicas, Instant now) {
  const Namespace& names = state.names();
  if (const std::int64_t own = effective_policy(names, directory).replicas; own > 0)
    replicas = static_cast<std::uint32_t>(own);
  const SpaceOutlook::FileSpace files = outlook.for_files(replicas, now);
  bus::MountLook::Space space{.total = files.total, .free = files.free, .partial = files.partial};
  space.files_free = kFreeInodesShown;
  space.files = names.files() + names.directories() + kFreeInodesShown;
  for (InodeId at = directory; at.value != 0; at = names.inode(at)->parent) {
    const bus::Policy* policy = names.policies().find(at);
    if (policy == nullptr) continue;
    limit_to_quota(policy->quota_bytes, names.usage(at).stored(), space.total, space.free);
    limit_to_quota(policy->quota_files, names.usage(at).names(), space.files, space.files_free);
  }
  return space;
}

void add_room(bus::InodeRecord& record, const MasterState& state, const ServerTable& servers, Instant now) {
  if (record.type != FileType::file || record.parent.value == 0) return;
  std::uint32_t roomy = 0, full = 0;
  for (const auto& [id, server] : servers.all()) {
    if (servers.up(id, now)) ++(server.fits_on_a_disk(state.chunk_size()) ? roomy : full);
  }
  if (full > 0 && roomy <= record.replicas / 2) record.room = 0;
  const Namespace& names = state.names();
  std::uint64_t total = 0, free = UINT64_MAX;
  for (InodeId at = record.parent; at.value != 0; at = names.inode(at)->parent) {
    if (const bus::Policy* policy = names.policies().find(at))
      limit_to_quota(policy->quota_bytes, names.usage(at).stored(), total, free);
  }
  if (free != UINT64_MAX) record.room = std::min(record.room, free / kWritersOfQuota);
}

}  // namespace gfs::master
