// AlertBudget: keeps a limited key from flooding the alerts with directories, groups or cursors of its own.
//
// Alerts report five subjects in the directory of such a key, and one more every ten minutes. The others have to wait.
// Subjects are counted instead of alerts, because each one can later send a resolution of its own.
//
// Pure: `now` is an argument.
#pragma once

#include <algorithm>
#include <map>
#include <string>

#include "base/time.h"

namespace gfs::master {

class AlertBudget {
 public:
  // An empty area has no limit.
  bool allows(const std::string& area, int subjects, Instant now) const {
    const auto found = full_at_.find(area);
    const Duration used = found == full_at_.end() ? Duration::zero() : std::max(found->second, now) - now;
    return area.empty() || used <= (kBurst - subjects) * kRefill;
  }
  void spend(const std::string& area, Instant now) {
    std::erase_if(full_at_, [now](const auto& one) { return one.second <= now; });
    if (!area.empty()) full_at_.try_emplace(area, now).first->second += kRefill;
  }

 private:
  static constexpr int kBurst = 5;
  static constexpr Duration kRefill = 10min;

  std::map<std::string, Instant> full_at_;
};

}  // namespace gfs::master
