#include "master/cluster/repair/repair_clock.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>

#include "master/cluster/servers/maintenance.h"

namespace gfs::master {

namespace {

// Whether a server that is up has the address of one that is away: a new disk, or a new board in its place.
class Successors {
 public:
  Successors(const MasterState& state, const ServerTable& servers, Instant now)
      : state_(state), servers_(servers), now_(now) {}

  bool replaced(ServerId away) {
    if (addresses_.empty()) {
      for (const auto& [id, known] : state_.servers()) {
        if (servers_.up(id, now_)) addresses_.insert(known.control);
      }
    }
    const auto known = state_.servers().find(away);
    return known != state_.servers().end() && addresses_.contains(known->second.control);
  }

 private:
  const MasterState& state_;
  const ServerTable& servers_;
  const Instant now_;
  std::set<std::string_view> addresses_;  // once there was a question
};

}  // namespace

void RepairClock::look(const MasterState& state, const ServerTable& servers, Instant now, WallMs wall) {
  Successors successors(state, servers, now);
  awaited_.clear();
  mass_.reset();
  std::size_t lost_together = 0;
  Instant last_lost{};
  for (const auto& [id, server] : servers.all()) {
    const bool gone = servers.gone(id, now);
    if (!gone && !servers.overdue(id, now)) continue;
    if (const std::optional<Instant> end = maintenance_end(state, servers, id, now, wall)) {
      const bool is_refused = servers.has_other_version(id, now);
      const char* why = is_refused ? "runs another version of gfs" : "is in maintenance";
      awaited_.push_back({id, *end, why, gone || is_refused});
      continue;
    }
    if (state.directives().drains(id) || successors.replaced(id)) continue;
    const Instant lost = server.heard + (server.left ? Duration::zero() : servers.clocks().lost_after);
    const Instant until = lost + (server.left ? rules_.repair_after_leaving : rules_.repair_after);
    const char* why = server.left ? "was stopped cleanly" : gone ? "was lost just now" : "is silent";
    if (until > now) awaited_.push_back({id, until, why, gone});
    if (!gone || server.left || lost + rules_.mass_pause <= now) continue;
    ++lost_together;
    last_lost = std::max(last_lost, lost);
  }
  const std::size_t all = state.servers().size();
  if (lost_together >= rules_.mass_least && lost_together * 100 > all * rules_.mass_percent) {
    mass_ = Wait{last_lost + rules_.mass_pause,
                 fmt::format("{} of {} servers were lost within minutes", lost_together, all)};
  }
}

std::optional<RepairClock::Wait> RepairClock::wait(const ServerTable& servers, ChunkHandle handle,
                                                   std::size_t heard) const {
  if (heard <= 1) return std::nullopt;
  std::optional<Wait> longest = mass_;
  for (const Awaited& one : awaited_) {
    if (longest && one.until <= longest->until) continue;
    const Server* server = servers.find(one.server);
    // A server that has not reported yet may hold any chunk.
    const bool may_hold = server != nullptr && one.gone && !server->reported;
    const bool holds = may_hold || servers.held(one.server, handle) != nullptr;
    if (holds) longest = Wait{one.until, fmt::format("server {} {}", one.server, one.why)};
  }
  return longest;
}

}  // namespace gfs::master
