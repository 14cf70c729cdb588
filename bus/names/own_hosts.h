// OwnHosts: the numeric addresses of this machine's network interfaces, as they were at most a minute ago.
//
// Owned by ZmqBus; one thread.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "base/time.h"

namespace gfs::bus {

class OwnHosts {
 public:
  // `number`: "10.0.0.5", "fd00::5" or "[fd00::5]".
  bool contains(std::string_view number, Instant now);

 private:
  void read();

  std::set<std::string, std::less<>> numbers_;
  Instant outdated_at_{};
};

}  // namespace gfs::bus
