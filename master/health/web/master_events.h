// MasterEvents: notices what happens to the masters, for the web page. The log has no events for this.
//
// Owned by OverviewService, so it begins with a leadership. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "bus/messages/client/masters.h"
#include "master/health/web/event_history.h"

namespace gfs::master {

class MasterEvents {
 public:
  explicit MasterEvents(EventHistory& history) : history_(history) {}

  // Compares the group with that of the last call. The first call reports the election. `led`: how long this master has
  // been the leader.
  void look(const std::vector<bus::ListMasters::Master>& masters, Duration led, WallMs now);

 private:
  void add(MasterId master, std::string kind, std::string_view what, WallMs now);
  // Whether the history's last word on the master, perhaps from an earlier leader, is that it does not answer.
  bool reported_away(MasterId master) const;

  EventHistory& history_;
  std::map<MasterId, std::string> names_;
  std::map<MasterId, bool> away_;
};

}  // namespace gfs::master
