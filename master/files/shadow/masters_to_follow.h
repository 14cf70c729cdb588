// MastersToFollow: the masters that a shadow may follow, and the one that it follows now.
//
// The candidates are the configured addresses and the group members that the current master reports. A single master
// reports no members, and is then the only additional candidate.
//
// Pure. Owned by Follower.
#pragma once

#include <set>
#include <vector>

#include "bus/bus.h"

namespace gfs::master {

class MastersToFollow {
 public:
  // At least one address. The first one is followed first.
  explicit MastersToFollow(std::vector<bus::Address> given);

  const bus::Address& current() const { return current_; }
  const std::vector<bus::Address>& all() const { return all_; }
  bool has_others() const;
  // The members of the followed master's group; none: it is alone.
  void learn(std::vector<bus::Address> members);
  void go_to_next();

  // Notes that the current master has a different log than the shadow. Returns true if that holds for all masters since
  // the last accept(), which means that the shadow's log no longer exists.
  bool reject();
  // Notes that the current master has the same log as the shadow.
  void accept() { rejected_.clear(); }

 private:
  // Set once.
  const std::vector<bus::Address> given_;

  // State.
  std::vector<bus::Address> all_;  // the members first
  bus::Address current_;
  std::set<bus::Address> rejected_;
};

}  // namespace gfs::master
