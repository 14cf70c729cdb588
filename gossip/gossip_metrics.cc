#include "gossip/gossip_metrics.h"

namespace gfs::gossip {

namespace {

constexpr std::size_t kMembersWithSeries = 60;

}  // namespace

void add_gossip(Sheet& sheet, const Swim* swim) {
  using enum MemberStatus;
  std::map<MemberStatus, std::size_t> members;
  std::map<bus::Address, bool> dead_at;  // an address may have had several members
  if (swim != nullptr) {
    members[alive] = 1;
    for (const auto& [node, member] : swim->table().all()) {
      ++members[member.record.status];
      if (swim->self().role != bus::kMaster || dead_at.size() == kMembersWithSeries) continue;
      dead_at.try_emplace(member.record.address, true).first->second &= member.record.status == dead;
    }
  }
  sheet.gauges(
      "gfs_swim_members", "Members as this one sees them, itself included.", "state",
      {{"alive", members[alive]}, {"suspect", members[suspect]}, {"dead", members[dead]}, {"left", members[left]}});
  for (const auto& [address, is_dead] : dead_at)
    sheet.gauge("gfs_swim_member_dead", "1 if the gossip takes it for dead.", is_dead, {{"member", address}});
  const Swim::Counters counted = swim != nullptr ? swim->counters() : Swim::Counters();
  sheet.latencies("gfs_swim_probe_rtt_seconds", "From a ping to its answer.", counted.round_trips);
  sheet.counters("gfs_swim_suspicions_total", "confirmed: of others, ran out here. refuted: of this member.", "result",
                 {{"confirmed", counted.died}, {"refuted", counted.refuted}});
  sheet.gauge("gfs_swim_local_health", "0: good. More: this member doubts its own link.",
              swim != nullptr ? swim->health() : 0);
  sheet.counter("gfs_swim_incarnation_conflicts_total", "Messages of another member with this one's id.",
                counted.conflicts);
}

}  // namespace gfs::gossip
