#include "master/health/alerts/outage_filter.h"

#include <algorithm>
#include <utility>

namespace gfs::master {

namespace {

// After a machine has returned, its second daemon needs time to start, and its replicas to catch up.
constexpr Duration kStartGrace = 1min, kCatchUpGrace = 10min;
// Two daemons whose last messages are this close may have failed together.
constexpr Duration kSameFailure = 2s;

Duration grace_of(const AlertSubject& subject) {
  return subject.code == "GFS_CHUNKS_UNDER_REPLICATED" ? kCatchUpGrace : kStartGrace;
}

// The alerts that report the daemons that are down, or are about to.
class OutageCauses {
 public:
  OutageCauses(const HealthFacts& facts, const AlertPlanner::Health& health) : facts_(facts), health_(health) {}

  // Returns the alerts that explain the subject; none if it is a problem of its own.
  std::vector<AlertSubject> of(const AlertSubject& subject) const {
    std::vector<AlertSubject> causes;
    if (subject.code == "GFS_MASTERS_AWAY") {
      if (const auto cause = of_machine(subject.machine); cause && *cause != subject) causes.push_back(*cause);
      return causes;
    }
    if (subject.code == "GFS_SERVERS_MAINT") {
      if (const auto cause = of_version(subject.machine)) causes.push_back(*cause);
      return causes;
    }
    if (!follows_from_outage(subject.code)) return {};
    for (const std::string& machine : machines_behind(subject.code)) {
      const std::optional<AlertSubject> cause = of_machine(alert_name_of(machine));
      if (!cause) return {};
      causes.push_back(*cause);
    }
    return causes;
  }

 private:
  std::vector<std::string> machines_behind(const std::string& code) const {
    const bool of_masters = code == "GFS_MASTERS_NO_SPARE";
    std::vector<std::string> machines;
    for (const HealthFacts::Master& one : facts_.masters) {
      if (of_masters && one.votes && !one.answers) machines.push_back(one.machine);
    }
    for (const HealthFacts::Chunkserver& one : facts_.servers) {
      if (!of_masters && one.state != "up") machines.push_back(one.machine);
    }
    return machines;
  }

  std::optional<AlertSubject> of_version(const std::string& machine) const {
    const auto is_refused = [&](const auto& one) { return one.other_version && alert_name_of(one.machine) == machine; };
    if (std::ranges::none_of(facts_.servers, is_refused) && std::ranges::none_of(facts_.masters, is_refused))
      return std::nullopt;
    return AlertSubject{"GFS_VERSIONS_DIFFER", machine};
  }

  std::optional<AlertSubject> of_machine(const std::string& machine) const {
    const auto is_there = [&machine](const auto& one) { return alert_name_of(one.machine) == machine; };
    const auto server = std::ranges::find_if(facts_.servers, is_there);
    const auto master = std::ranges::find_if(facts_.masters, is_there);
    const bool master_away = master != facts_.masters.end() && master->votes && !master->answers;
    const bool server_silent =
        server != facts_.servers.end() && !server->maint && server->state != "left" &&
        (server->state != "up" || (master_away && server->silence.time + kSameFailure > master->silence.time));
    const auto may_be_sent = [this](const AlertSubject& one) { return !health_.muted || !health_.muted(one); };
    if (auto refused = of_version(machine); refused && may_be_sent(*refused)) return refused;
    if (AlertSubject lost{"GFS_SERVERS_LOST", machine}; server_silent && may_be_sent(lost)) return lost;
    if (AlertSubject away{"GFS_MASTERS_AWAY", machine}; master_away && may_be_sent(away)) return away;
    return std::nullopt;
  }

  const HealthFacts& facts_;
  const AlertPlanner::Health& health_;
};

}  // namespace

std::set<AlertSubject> OutageFilter::held_back(const HealthFacts& facts, const AlertPlanner::Health& health,
                                               const AlertPlanner& planner, Instant now) {
  const auto any_reported = [&planner](const std::vector<AlertSubject>& causes) {
    return std::ranges::any_of(causes, [&](const AlertSubject& one) { return planner.is_reported(one); });
  };
  // The cause may have been reported and have ended since the last call.
  for (auto& [subject, hold] : holds_) {
    if (any_reported(std::exchange(hold.causes, {}))) hold.until = std::max(hold.until, now + grace_of(subject));
  }
  const OutageCauses outages(facts, health);
  for (const AlertSubject& subject : health.holding) {
    std::vector<AlertSubject> causes = outages.of(subject);
    if (causes.empty()) continue;
    const bool reported = any_reported(causes);
    // A master that fails after the message about its chunkserver is a new failure.
    if (reported && !subject.machine.empty() && !holds_.contains(subject)) continue;
    Hold& hold = holds_[subject];
    hold.until = std::max(hold.until, reported ? now + grace_of(subject) : now);
    hold.causes = std::move(causes);
  }
  std::erase_if(holds_, [now](const auto& one) { return one.second.until < now; });
  std::set<AlertSubject> held;
  for (const auto& [subject, hold] : holds_) {
    if (health.holding.contains(subject)) held.insert(subject);
  }
  return held;
}

}  // namespace gfs::master
