// EventPatterns: selects events by the names below the watched path, with the patterns of consumer groups. Pure.
//
// --exclude applies to every name below that path. --match applies to the last name, and like a group it leaves out
// hidden files and trees. A rename is selected if its old or its new path is.
#pragma once

#include <string>
#include <string_view>

#include "bus/messages/client/group.h"
#include "bus/messages/events.h"

namespace gfs::master {

class EventPatterns {
 public:
  EventPatterns() = default;
  // invalid_argument: a group would refuse these patterns.
  static Result<EventPatterns> create(bus::GroupRules rules);

  const bus::GroupRules& rules() const { return rules_; }
  // `root` is the watched path, and empty for the whole cluster.
  bool selects(std::string_view root, const bus::Event& event) const;

 private:
  bool selects_path(std::string_view relative) const;

  bus::GroupRules rules_;
};

}  // namespace gfs::master
