// AlertPlanner: turns the health codes of each moment into alerts.
//
//   holds   ──┐ ┌─┐   ┌──────────────────────────────┐ ┌──┐
//             └─┘ └───┘                              └─┘  └──────────
//   alerts             <after> firing <repeat> firing      <after> resolved
//
// A change counts once it has lasted `after`. Nothing is said of a muted code; when the mute ends, what differs by then
// is said.
//
// Pure: `now` is an argument.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"

namespace gfs::master {

struct Alert {
  std::string code;
  bool firing = true;  // or resolved
  bool repeated = false;
  bool operator==(const Alert&) const = default;
};

class AlertPlanner {
 public:
  struct Settings {
    Duration after;
    Duration repeat;  // 0: never
  };
  struct Health {
    std::set<std::string> holding = {}, muted = {};
  };

  explicit AlertPlanner(Settings settings) : settings_(settings) {}

  // An earlier leader has told of this code. It is taken to hold until `known`: a new leader needs time to find out.
  void inherit(const std::string& code, Instant told, Instant known);
  std::vector<Alert> plan(const Health& health, Instant now);

 private:
  struct Watched {
    std::optional<Instant> told;     // last, that it holds
    std::optional<Instant> differs;  // since when the truth is not what was told
    std::optional<Instant> known;
  };

  const Settings settings_;
  std::map<std::string, Watched> codes_;
};

}  // namespace gfs::master
