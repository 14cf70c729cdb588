#include "master/alerts/alert_planner.h"

namespace gfs::master {

void AlertPlanner::inherit(const std::string& code, Instant told, Instant known) {
  codes_[code] = {.told = told, .known = known};
}

std::vector<Alert> AlertPlanner::plan(const Health& health, Instant now) {
  for (const std::string& code : health.holding) codes_.try_emplace(code);
  std::vector<Alert> alerts;
  for (auto& [code, one] : codes_) {
    if (one.known && now < *one.known) continue;
    const bool holds = health.holding.contains(code);
    const bool changed = holds != one.told.has_value();
    one.differs = changed ? std::optional(one.differs.value_or(now)) : std::nullopt;
    const bool news = one.differs && now - *one.differs >= settings_.after;
    const bool again = holds && one.told && settings_.repeat > Duration::zero() && now - *one.told >= settings_.repeat;
    if ((!news && !again) || health.muted.contains(code)) continue;
    alerts.push_back({code, holds, again});
    one = {.told = holds ? std::optional(now) : std::nullopt};
  }
  return alerts;
}

}  // namespace gfs::master
