#include "master/health/alerts/alert_subject.h"

#include <algorithm>
#include <limits>

#include "base/encoding/crc32c.h"
#include "bus/monitoring/health_codes.h"

namespace gfs::master {

namespace {

constexpr std::size_t kAlertNameMax = 36;
static_assert(std::ranges::all_of(bus::kHealthCodes, [](const bus::HealthCode& one) {
  return one.code.size() + 1 + kAlertNameMax <= Alerts::kCodeMax;
}));

}  // namespace

AlertSubject AlertSubject::parse(std::string_view key) {
  const std::size_t at = key.find('@');
  if (at == std::string_view::npos) return {std::string(key)};
  const std::string_view machine = key.substr(at + 1);
  return {std::string(key.substr(0, at)), is_marked_subject(machine) ? std::string(machine) : alert_name_of(machine)};
}

std::vector<std::string> names_in(const std::vector<std::string>& list, Listed which) {
  std::vector<std::string> names;
  for (const std::string& one : list) {
    const bool is_marked = is_marked_subject(one);
    if (which != (is_marked ? Listed::machines : Listed::subjects)) names.push_back(one.substr(is_marked ? 1 : 0));
  }
  return names;
}

std::string alert_name_of(std::string_view machine) {
  if (machine.size() <= kAlertNameMax) return std::string(machine);
  return fmt::format("{}~{:08x}", machine.substr(0, kAlertNameMax - 9), crc32c(machine));
}

std::vector<AlertSubject> subjects_of(const std::string& code, const Diagnosis& diagnosis, bool with_marked) {
  std::vector<AlertSubject> subjects;
  for (const Diagnosis::Finding& one : diagnosis.findings) {
    if (one.code != code) continue;
    subjects.push_back(
        {code, with_marked && !one.subject.empty() ? marked_subject(one.subject) : alert_name_of(one.machine)});
  }
  if (subjects.empty()) subjects.push_back({code});
  return subjects;
}

WallMs muted_for(const Alerts& alerts, const AlertSubject& subject, const Diagnosis& diagnosis, WallMs now) {
  const auto on_machine = [&](const std::string& machine) {
    return std::max(alerts.muted(AlertSubject{subject.code, machine}.key(), now),
                    alerts.muted(AlertSubject{{}, machine}.key(), now));
  };
  const WallMs everywhere = alerts.muted(subject.code, now);
  if (!subject.machine.empty()) return std::max(everywhere, on_machine(subject.machine));
  if (!follows_from_outage(subject.code) || diagnosis.down.empty()) return everywhere;
  WallMs shortest = std::numeric_limits<WallMs>::max();
  for (const std::string& machine : diagnosis.down) shortest = std::min(shortest, on_machine(alert_name_of(machine)));
  return std::max(everywhere, shortest);
}

WallMs code_muted_for(const Alerts& alerts, const std::string& code, const Diagnosis& diagnosis, WallMs now) {
  WallMs shortest = std::numeric_limits<WallMs>::max();
  for (const AlertSubject& one : subjects_of(code, diagnosis))
    shortest = std::min(shortest, muted_for(alerts, one, diagnosis, now));
  return shortest;
}

}  // namespace gfs::master
