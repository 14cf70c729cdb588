#include "master/files/expiry/restore_pause.h"

#include <algorithm>
#include <set>

#include "base/mutant.h"
#include "bus/messages/cluster/garbage_collection.h"
#include "master/state/namespace/path.h"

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

void RestorePause::note_quota_exceeded(const bus::Event& event) {
  const Namespace& names = state_.names();
  const Result<std::vector<std::string_view>> components = split_path(event.path);
  if (!components || is_over()) return;
  std::erase_if(full_until_, [now = executor_.now()](const auto& one) { return one.second <= now; });
  for (InodeId at = names.nearest(*components).directory; at.value != 0; at = names.inode(at)->parent) {
    if (event.reason.starts_with(names.name_of(at) + " ")) full_until_[at] = executor_.now() + 1min;
  }
}

bool RestorePause::holds(InodeId directory) const { return !is_over() && !disks_fill_() && !is_near_quota(directory); }

bool RestorePause::is_over() const {
  return state_.epoch() == 1 || MUTANT("no_pause_after_restore") ||
         to_ms(executor_.now() - epoch_began_) >= MasterState::kKeptInNewEpoch;
}

// A quota may be above the directory or below it. It must have room for two more files of average size.
bool RestorePause::is_near_quota(InodeId directory) const {
  const Namespace& names = state_.names();
  const auto is_near = [](std::int64_t quota, std::uint64_t used, std::uint64_t files) {
    const std::uint64_t margin = std::max(used / 8, 2 * used / std::max<std::uint64_t>(files, 1));
    return quota > 0 && std::cmp_greater_equal(used + margin, quota);
  };
  return !names.policies().all([&](InodeId limited) {
    const bus::Policy& policy = *names.policies().find(limited);
    const Usage used = names.usage(limited);
    const bool fills = (full_until_.contains(limited) && executor_.now() < full_until_.at(limited)) ||
                       is_near(policy.quota_bytes, used.stored(), used.files) ||
                       is_near(policy.quota_files, used.names(), used.names());
    return !fills || !(names.is_within(directory, limited) || names.is_within(limited, directory));
  });
}

}  // namespace gfs::master
