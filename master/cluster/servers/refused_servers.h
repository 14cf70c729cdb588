// RefusedServers: the servers whose registration is being refused. They retry at least every two seconds, so a server
// is forgotten after half a minute without an attempt.
//
// Soft state. Owned by ServerTable; pure: `now` is an argument.
#pragma once

#include <algorithm>
#include <map>

#include "base/id.h"
#include "base/time.h"

namespace gfs::master {

class RefusedServers {
 public:
  static constexpr std::size_t kMost = 1024;  // dropping further servers does not change any()
  static constexpr Duration kKept = 30s;

  void note(ServerId server, Instant now) {
    std::erase_if(refused_, [now](const auto& one) { return one.second + kKept < now; });
    if (refused_.size() < kMost || refused_.contains(server)) refused_[server] = now;
  }
  void forget(ServerId server) { refused_.erase(server); }
  bool any(Instant now) const {
    return std::ranges::any_of(refused_, [now](const auto& one) { return one.second + kKept >= now; });
  }

 private:
  std::map<ServerId, Instant> refused_;  // when each asked last
};

}  // namespace gfs::master
