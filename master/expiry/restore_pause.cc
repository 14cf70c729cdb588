#include "master/expiry/restore_pause.h"

#include <algorithm>
#include <set>

#include "bus/messages/cluster/garbage_collection.h"

namespace gfs::master {

Task<> RestorePause::run(bus::Endpoint* endpoint, const ServerTable* servers) {
  for (std::set<ServerId> answered; !is_over();) {
    co_await executor_.sleep(10s);
    if (state_.expiry().all().empty()) continue;
    std::vector<std::pair<ServerId, bus::Peer>> others;
    for (const auto& [id, server] : servers->all()) {
      if (server.reported && servers->up(id, executor_.now()) && !answered.contains(id))
        others.emplace_back(id, bus::Peer::on(server.route));
    }
    for (const auto& [id, peer] : others) {
      const Result<bus::ListHeld::Reply> page = co_await endpoint->call(peer, bus::ListHeld{{}, 1}).outcome();
      if (!page || page->followed_ms < 0) continue;
      answered.insert(id);
      note_epoch_age(std::chrono::milliseconds(std::min(page->followed_ms, MasterState::kKeptInNewEpoch)));
    }
  }
}

void RestorePause::note_epoch_age(Duration age) { epoch_began_ = std::min(epoch_began_, executor_.now() - age); }

bool RestorePause::holds(InodeId directory) const { return !is_over() && !disks_fill_() && !is_near_quota(directory); }

bool RestorePause::is_over() const {
  return state_.epoch() == 1 || to_ms(executor_.now() - epoch_began_) >= MasterState::kKeptInNewEpoch;
}

// A quota may be above the directory or below it. It must have room for two more files of average size.
bool RestorePause::is_near_quota(InodeId directory) const {
  const Namespace& names = state_.names();
  const auto is_near = [this](std::int64_t quota, std::uint64_t used, std::uint64_t files) {
    const std::uint64_t margin = std::max(used / 8, 2 * used / std::max<std::uint64_t>(files, 1));
    return quota > 0 && (std::cmp_greater_equal(used + margin, quota) || executor_.now() < quotas_fill_until_);
  };
  return !names.policies().all([&](InodeId limited) {
    const bus::Policy& policy = *names.policies().find(limited);
    const Usage used = names.usage(limited);
    const bool fills =
        is_near(policy.quota_bytes, used.bytes, used.files) || is_near(policy.quota_files, used.names(), used.names());
    return !fills || !(names.is_within(directory, limited) || names.is_within(limited, directory));
  });
}

}  // namespace gfs::master
