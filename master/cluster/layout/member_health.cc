#include "master/cluster/layout/member_health.h"

#include <algorithm>

#include "base/log.h"
#include "base/map_lookup.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/cluster/servers/maintenance.h"

namespace gfs::master {

namespace {

constexpr int kFailuresKept = 10;  // times suspect_after

}  // namespace

Situation MemberHealth::situation(ChunkHandle handle, const Chunk& chunk) {
  const Configuration& configuration = chunk.configuration;
  Situation situation;
  for (ServerId server : configuration.members) situation.members.push_back(status(server, handle, configuration));
  situation.primary = configuration.primary;
  situation.goal = chunk.goal;
  situation.minimum = placer_.minimum(chunk.inode, chunk.goal);
  situation.unwritten = configuration.unwritten;
  situation.settled = configuration.settled == configuration.version;
  situation.lone = configuration.lone;
  situation.salvage = configuration.salvage;
  recall_dropped(handle, configuration, situation);
  situation.waited = !wait_for_absent(handle, configuration, situation);
  return situation;
}

bool MemberHealth::can_spare_impaired(const Situation& situation) const {
  const auto healthy = std::ranges::count_if(situation.members, [this](const MemberStatus& one) {
    return one.counts && one.up && one.standing == Standing::sound && !servers_.impaired().contains(one.server, now());
  });
  return static_cast<std::size_t>(healthy) >= std::max(ImpairedServers::kMembersLeast, situation.minimum);
}

std::optional<Situation> MemberHealth::without_impaired(ChunkHandle handle, const Chunk& chunk) {
  const auto is_impaired = [this](ServerId server) { return servers_.impaired().contains(server, now()); };
  if (std::ranges::none_of(chunk.configuration.members, is_impaired)) return std::nullopt;
  Situation without = situation(handle, chunk);
  if (!can_spare_impaired(without)) return std::nullopt;
  for (MemberStatus& member : without.members) {
    if (!is_impaired(member.server)) continue;
    member.why = servers_.impaired().why(member.server, now());
    // It may have acknowledged writes alone. The others get them when a version with another primary begins.
    if (without.unwritten || std::ranges::count(without.lone, member.server) == 0) {
      member.standing = Standing::failing;
    } else if (member.server == without.primary) {
      without.unwanted_primary = member.server;
    } else {
      return std::nullopt;
    }
  }
  return without;
}

bool MemberHealth::counts(ServerId server, ChunkHandle handle, const Configuration& configuration) const {
  if (!configuration.joins(server) || MUTANT("forget_joining")) return true;
  const Held* held = servers_.held(server, handle);
  return held != nullptr && held->version == configuration.version && !held->in_doubt && !held->damaged;
}

bool MemberHealth::all_usable(ChunkHandle handle, const Configuration& configuration) const {
  return std::ranges::all_of(configuration.members, [&](ServerId server) {
    const Standing standing = status(server, handle, configuration).standing;
    return standing == Standing::sound || standing == Standing::unknown;
  });
}

bool MemberHealth::any_in_doubt(ChunkHandle handle, const Configuration& configuration) const {
  return std::ranges::any_of(configuration.members, [&](ServerId server) {
    return status(server, handle, configuration).standing == Standing::in_doubt;
  });
}

bus::Member member_of(const MasterState& state, ServerId server) {
  bus::Member member;
  member.server = server;
  if (const KnownServer* known = find_or_null(state.servers(), server)) {
    member.control = known->control;
    member.data = known->data;
    member.rack = known->rack;
  }
  return member;
}

bus::Member MemberHealth::member(ServerId server) const {
  bus::Member member = member_of(state_, server);
  member.up = !servers_.overdue(server, now());
  return member;
}

void MemberHealth::note_failure(ServerId server, ChunkHandle handle, Failure how) {
  auto [at, first] = failures_.try_emplace({handle, server});
  Failures& failures = at->second;
  if (first || now() - failures.last > kFailuresKept * settings_.suspect_after) failures.first = now();
  if (how != Failure::passing) failures.first = std::min(failures.first, now() - settings_.suspect_after);
  failures.latest = how;
  failures.last = now();
}

bool MemberHealth::keeps_failing(ServerId server, ChunkHandle handle) const {
  auto found = failures_.find({handle, server});
  if (found == failures_.end()) return false;
  const Server* present = servers_.find(server);
  const bool has_room_again = found->second.latest == Failure::no_space && present && present->space.takes_writes();
  // A stalled disk may answer at any moment. Chunks that can do without an impaired server drop it anyway.
  const int kept = has_room_again || servers_.impaired().contains(server, now()) ? 1 : kFailuresKept;
  return now() - found->second.last <= kept * settings_.suspect_after &&
         found->second.last - found->second.first >= settings_.suspect_after;
}

void MemberHealth::forget_failures(ChunkHandle handle) {
  auto at = failures_.lower_bound({handle, ServerId{}});
  while (at != failures_.end() && at->first.first == handle) at = failures_.erase(at);
}

void MemberHealth::forget_if(const std::function<bool(ChunkHandle)>& gone) {
  std::erase_if(failures_, [&](const auto& one) { return gone(one.first.first); });
  std::erase_if(in_doubt_, [&](const auto& one) { return gone(one.first); });
}

MemberStatus MemberHealth::status(ServerId server, ChunkHandle handle, const Configuration& configuration) const {
  MemberStatus status{
      .server = server, .counts = counts(server, handle, configuration), .up = servers_.up(server, now())};
  auto known = state_.servers().find(server);
  if (known == state_.servers().end()) {
    status.standing = Standing::missing;  // nobody waits for it
    status.why = "an operator forgot it";
    return status;
  }
  status.rack = known->second.rack;
  const Server* present = servers_.find(server);
  const bool roomy = present == nullptr || present->space.takes_replicas(now());
  status.slow = !roomy || servers_.paces().slow(server, now()) || servers_.impaired().contains(server, now());
  auto leaving = leaving_.find(handle);
  status.leaving = state_.directives().drains(server) || (leaving != leaving_.end() && leaving->second == server);
  if (servers_.overdue(server, now())) {
    status.standing = Standing::away;
    const char* why = servers_.unreachable(server, now()) ? "no other node can reach it" : "no heartbeat in time";
    if (servers_.has_other_version(server, now())) why = "it runs another version of gfs";
    status.why = fmt::format("{}: {}", servers_.state(server, now()), why);
    return status;
  }
  if (keeps_failing(server, handle)) {
    status.standing = Standing::failing;
    status.full = present != nullptr && !present->space.takes_writes();
    status.why = status.full ? "its disks are full" : "it keeps failing";
    return status;
  }
  if (!status.counts) return status;  // what it holds does not matter
  const Held* held = servers_.held(server, handle);
  // Every member has had a settled version. If one holds less, its disk went back in time, and only the next version
  // makes it equal.
  const bool stale =
      held != nullptr && held->version < configuration.version && configuration.settled != configuration.version;
  switch (servers_.replica(server, handle, configuration.unwritten)) {
    case ServerTable::Replica::damaged:
      // If it may have lost bytes as well, that is worse than its bad blocks.
      status.standing = held->in_doubt && !configuration.unwritten ? Standing::in_doubt : Standing::damaged;
      status.stale = stale;
      status.why = "its replica is damaged";
      break;
    case ServerTable::Replica::missing:
      status.standing = Standing::missing;
      status.why = "its replica is missing";
      break;
    case ServerTable::Replica::in_doubt:
      status.standing = Standing::in_doubt;
      status.stale = stale;
      status.why = "its replica may have lost bytes in a power cut";
      break;
    case ServerTable::Replica::unknown:
      status.standing = Standing::unknown;
      break;
    case ServerTable::Replica::ok:
      break;
  }
  return status;
}

// A member that is away is dropped, and a learner takes its place. Until that version is settled nobody writes in it,
// so the dropped member still holds everything. If the members that stayed fail meanwhile, it is the better copy: it
// becomes a member again.
void MemberHealth::recall_dropped(ChunkHandle handle, const Configuration& configuration, Situation& situation) const {
  if (configuration.unwritten || configuration.settled == configuration.version) return;
  const bool sound = std::ranges::any_of(situation.members, [](const MemberStatus& one) {
    return one.counts && (one.standing == Standing::sound || one.standing == Standing::unknown);
  });
  if (sound) return;
  // The newest version first: clients may have read what it carried forward.
  std::vector<std::pair<Version, ServerId>> full;
  for (const auto& [id, server] : servers_.all()) {
    const Held* held = servers_.held(id, handle);
    if (held == nullptr || held->version < configuration.settled || held->in_doubt || held->damaged) continue;
    if (servers_.up(id, now()) && !keeps_failing(id, handle)) full.emplace_back(held->version, id);
  }
  std::ranges::sort(full, std::greater());
  if (full.size() > situation.goal) full.resize(situation.goal);
  situation.absent = std::ranges::any_of(configuration.settled_members, [&](ServerId server) {
    if (!state_.servers().contains(server)) return false;  // forgotten
    const bool unknown = servers_.replica(server, handle, false) == ServerTable::Replica::unknown;
    return unknown || !servers_.up(server, now()) || keeps_failing(server, handle);
  });
  if (full.empty()) return recall_in_doubt(handle, configuration, situation);
  PROBE("dropped members were recalled");
  for (const auto& [version, server] : full) {
    auto member = std::ranges::find(situation.members, server, &MemberStatus::server);
    if (member == situation.members.end()) member = situation.members.insert(member, MemberStatus{.server = server});
    member->counts = true;
  }
  situation.renew = true;
}

// A replica below the settled version is from a disk image, and has certainly lost data. If the members have only such
// replicas, a dropped member that merely may have lost its last writes is the better source.
void MemberHealth::recall_in_doubt(ChunkHandle handle, const Configuration& configuration, Situation& situation) const {
  const bool went_back = std::ranges::all_of(situation.members, [&](const MemberStatus& one) {
    const Held* held = servers_.held(one.server, handle);
    return !one.counts || (held != nullptr && held->version < configuration.settled);
  });
  if (!went_back || situation.absent || situation.salvage) return;
  std::vector<MemberStatus> recalled;
  for (const ServerId server : configuration.settled_members) {
    const Held* held = servers_.held(server, handle);
    const MemberStatus one = status(server, handle, configuration);
    if (held != nullptr && held->version >= configuration.settled && one.standing == Standing::in_doubt)
      recalled.push_back(one);
  }
  if (recalled.empty()) return;
  PROBE("dropped members in doubt were recalled");
  for (MemberStatus& member : situation.members) member.counts = false;
  situation.members.insert(situation.members.begin(), recalled.begin(), recalled.end());
  situation.renew = true;
}

bool MemberHealth::wait_for_absent(ChunkHandle handle, const Configuration& configuration, const Situation& situation) {
  bool away = situation.absent, doubtful = false, better = situation.unwritten || situation.salvage;
  for (const MemberStatus& member : situation.members) {
    if (!member.counts) continue;
    better = better || member.standing == Standing::sound || member.standing == Standing::unknown;
    away = away || member.standing == Standing::away || member.standing == Standing::failing;
    doubtful = doubtful || member.standing == Standing::in_doubt || member.standing == Standing::damaged;
  }
  if (better || !doubtful || !away) {
    in_doubt_.erase(handle);
    return false;
  }
  // A server that is refused for its version has its replica, so `salvage_after` does not run.
  const auto is_refused = [this](ServerId server) { return awaits_upgrade(state_, servers_, server, now()); };
  if (std::ranges::any_of(configuration.members, is_refused) ||
      (situation.absent && std::ranges::any_of(configuration.settled_members, is_refused))) {
    in_doubt_.erase(handle);
    return true;
  }
  const Instant since = in_doubt_.try_emplace(handle, now()).first->second;
  if (now() - since < settings_.salvage_after && !MUTANT("salvage_at_once")) return true;
  log::write_limited(
      log::Level::error, "salvaged_without_members",
      {{"chunk", handle},
       {"why", "members are missing, and those here have bad blocks or may have lost bytes in a power cut"},
       {"waited_s", to_ms(now() - since) / 1000}});
  return false;
}

}  // namespace gfs::master
