#include "master/health/web/master_events.h"

#include "bus/machines.h"

namespace gfs::master {

namespace {

constexpr Duration kFirstAnswerTime = 3s;

}  // namespace

void MasterEvents::look(const std::vector<bus::ListMasters::Master>& masters, Duration led, WallMs now) {
  const bool first = names_.empty();
  for (const bus::ListMasters::Master& one : masters) {
    const bool fresh = names_.insert_or_assign(one.id, bus::name_of(one)).second;
    if (fresh) away_[one.id] = one.role != "leader" && reported_away(one.id);
    if (first && one.role == "leader")
      add(one.id, "master.leads", masters.size() == 1 ? "started" : "became the leader", now - to_ms(led));
    if (fresh && !first) add(one.id, "master.joined", "joined the group", now);
    if (one.role != "follower" || (one.heard_ms < 0 && led < kFirstAnswerTime)) continue;
    const bool away = bus::is_away(one);
    if (std::exchange(away_[one.id], away) != away)
      add(one.id, away ? "master.lost" : "master.back", away ? "stopped answering" : "is back", now);
  }
  for (auto known = names_.begin(); known != names_.end();) {
    const bool member = std::ranges::count(masters, known->first, &bus::ListMasters::Master::id) > 0;
    if (!member) {
      add(known->first, "master.removed", "was removed from the group", now);
      away_.erase(known->first);
    }
    known = member ? std::next(known) : names_.erase(known);
  }
}

void MasterEvents::add(MasterId master, std::string kind, std::string_view what, WallMs now) {
  history_.add({now, master.value, std::move(kind), fmt::format("The master on {} {}", names_.at(master), what)});
}

bool MasterEvents::reported_away(MasterId master) const {
  const auto last = std::ranges::find_if(history_.of_machines(), [master](const EventHistory::Event& one) {
    return one.index == master.value && one.kind.starts_with("master.");
  });
  return last != history_.of_machines().end() && last->kind == "master.lost";
}

}  // namespace gfs::master
