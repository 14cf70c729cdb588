// What an alert or a mute is about: a health code, a machine, or a code on one machine. In the place of a machine, a
// directory, a group, a cursor or a gateway can follow a mark. Pure.
#pragma once

#include <compare>
#include <string>
#include <string_view>

#include "master/health/report/diagnosis.h"
#include "master/state/alerts.h"

namespace gfs::master {

struct AlertSubject {
  std::string code;
  std::string machine = {};  // as alert_name_of() or marked_subject() returns it; empty: the whole cluster

  // "CODE", "CODE@MACHINE" or "@MACHINE", as in the log and in bus::MuteAlert.
  std::string key() const { return machine.empty() ? code : code + "@" + machine; }
  static AlertSubject parse(std::string_view key);
  auto operator<=>(const AlertSubject&) const = default;
};

// Abbreviates a machine's name if a key with it would be too long for the log.
std::string alert_name_of(std::string_view machine);

// `subject` is that of a finding.
inline std::string marked_subject(std::string_view subject) { return "#" + std::string(subject); }
inline bool is_marked_subject(std::string_view machine) { return machine.starts_with('#'); }
// The machines in a list, the other subjects, or both. All are without marks.
enum class Listed : std::uint8_t { machines, subjects, both };
std::vector<std::string> names_in(const std::vector<std::string>& list, Listed which);

// The subjects for which a health code is active: one for each machine that it names, or else the code alone.
// `with_marked`: also one for each of its other subjects.
std::vector<AlertSubject> subjects_of(const std::string& code, const Diagnosis& diagnosis, bool with_marked = false);

// For how many more ms the subject is muted; 0: it is not. A code that follows from an outage is also muted while all
// machines that are down are muted.
WallMs muted_for(const Alerts& alerts, const AlertSubject& subject, const Diagnosis& diagnosis, WallMs now);
// The same for all subjects of a code.
WallMs code_muted_for(const Alerts& alerts, const std::string& code, const Diagnosis& diagnosis, WallMs now);

}  // namespace gfs::master
