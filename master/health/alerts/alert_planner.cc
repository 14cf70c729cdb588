#include "master/health/alerts/alert_planner.h"

#include <algorithm>

namespace gfs::master {

void AlertPlanner::inherit(const AlertSubject& subject, Instant told, Instant known) {
  codes_[subject.code][subject.machine] = {.told = told, .known = known};
}

std::vector<Alert> AlertPlanner::plan(const Health& health, Instant now) {
  for (const AlertSubject& one : health.holding) codes_[one.code].try_emplace(one.machine);
  std::vector<Alert> alerts;
  for (auto& [code, machines] : codes_) {
    if (std::optional<Alert> alert = plan_code(code, machines, health, now)) alerts.push_back(std::move(*alert));
    std::erase_if(machines, [](const auto& one) { return !one.second.told && !one.second.differs; });
  }
  return alerts;
}

bool AlertPlanner::is_reported(const AlertSubject& subject) const {
  const auto code = codes_.find(subject.code);
  if (code == codes_.end()) return false;
  const auto machine = code->second.find(subject.machine);
  return machine != code->second.end() && machine->second.told.has_value();
}

std::optional<Alert> AlertPlanner::plan_code(const std::string& code, Machines& machines, const Health& health,
                                             Instant now) const {
  const auto any_told = [&machines] {
    return std::ranges::any_of(machines, [](const auto& one) { return one.second.told.has_value(); });
  };
  const bool fired = any_told();
  Alert alert{code};
  bool new_machine = false, due = false;
  for (auto& [machine, one] : machines) {
    if (one.known && now < *one.known) continue;
    const AlertSubject subject{code, machine};
    const bool holds = health.holding.contains(subject);
    one.differs = holds != one.told.has_value() ? std::optional(one.differs.value_or(now)) : std::nullopt;
    if (health.held_back.contains(subject) || (health.muted && health.muted(subject))) continue;
    due = due || (holds && one.told && settings_.repeat > Duration::zero() && now - *one.told >= settings_.repeat);
    if (!one.differs || now - *one.differs < settings_.after) continue;
    one = {.told = holds ? std::optional(now) : std::nullopt};
    new_machine = new_machine || (holds && !machine.empty());
    if (!holds && !machine.empty()) alert.recovered.push_back(machine);
  }
  alert.firing = any_told();
  if (alert.firing == fired && !new_machine && !due && alert.recovered.empty()) return std::nullopt;
  alert.repeated = fired && alert.firing && !new_machine;
  for (auto& [machine, one] : machines) {
    if (!one.told) continue;
    one.told = now;
    if (!machine.empty()) alert.machines.push_back(machine);
  }
  return alert;
}

}  // namespace gfs::master
