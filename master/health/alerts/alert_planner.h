// AlertPlanner: turns the health codes of each moment into alerts.
//
//   holds   ──┐ ┌─┐   ┌──────────────────────────────┐ ┌──┐
//             └─┘ └───┘                              └─┘  └──────────
//   alerts             <after> firing <repeat> firing      <after> resolved
//
// A change counts once it has lasted `after`. Each machine that a code names is tracked separately, but an alert covers
// the whole code: it fires again when the set of machines changes, and is resolved when the last machine recovers.
// Changes of a muted subject are not reported; when the mute ends, any difference is.
//
// Pure: `now` is an argument.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "master/health/alerts/alert_subject.h"

namespace gfs::master {

struct Alert {
  std::string code;
  bool firing = true;                       // or resolved
  bool repeated = false;                    // the code was firing already, and names no new machine
  std::vector<std::string> machines = {};   // for which it is firing
  std::vector<std::string> recovered = {};  // since the last alert of this code
  bool operator==(const Alert&) const = default;
};

class AlertPlanner {
 public:
  struct Settings {
    Duration after;
    Duration repeat;  // 0: never
  };
  struct Health {
    std::set<AlertSubject> holding = {};
    std::function<bool(const AlertSubject&)> muted = {};
    std::set<AlertSubject> held_back = {};  // treated as muted
  };

  explicit AlertPlanner(Settings settings) : settings_(settings) {}

  // An earlier leader has reported this subject. It counts as active until `known`, when this leader has checked it.
  void inherit(const AlertSubject& subject, Instant told, Instant known);
  std::vector<Alert> plan(const Health& health, Instant now);
  // Whether the last alert about the subject said that it is active.
  bool is_reported(const AlertSubject& subject) const;

 private:
  struct Watched {
    std::optional<Instant> told;     // when it was last reported as active
    std::optional<Instant> differs;  // since when its state has differed from the last report
    std::optional<Instant> known;
  };
  using Machines = std::map<std::string, Watched>;

  std::optional<Alert> plan_code(const std::string& code, Machines& machines, const Health& health, Instant now) const;

  const Settings settings_;
  std::map<std::string, Machines> codes_;
};

}  // namespace gfs::master
