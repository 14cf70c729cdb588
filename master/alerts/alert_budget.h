// AlertBudget: keeps a limited key from flooding the alerts with directories, groups or cursors of its own.
//
// The subjects in the directory of such a key share five alerts, and get one more every ten minutes. A subject that has to
// wait is reported with the next alert. Resolutions are free, because each follows an alert.
//
// Pure: `now` is an argument.
#pragma once

#include <map>
#include <string>

#include "base/time.h"

namespace gfs::master {

class AlertBudget {
 public:
  // An empty area has no limit.
  bool allows(const std::string& area, Instant now) const {
    const auto found = full_at_.find(area);
    return found == full_at_.end() || found->second - now <= (kBurst - 1) * kRefill;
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
