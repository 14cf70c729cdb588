// KeyUsage: counts the requests and bytes of each client key on one node.
//
// Keys are counted by name, so a renewed key continues the counters of its predecessor.
//
// Owned by NodeService. Pure: time is an argument.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/monitoring.h"

namespace gfs::bus {

class KeyUsage {
 public:
  // As many keys as a cluster can have. A further name evicts the one that has been idle longest.
  static constexpr std::size_t kNamesMax = 2048;
  // Longer than the longest interval of `gfs-cli top`.
  static constexpr Duration kIdleMax = 2h;

  // The name is empty for clients without a key.
  void add(std::string_view name, const Endpoint::Usage& usage, Instant now);
  // Forgets the names that have been idle for kIdleMax, and returns the others, sorted by name.
  std::vector<AskCounts::Key> report(Instant now);

 private:
  struct Entry {
    std::uint64_t run = 0;
    Instant used{};
    Endpoint::Usage sum;
  };

  std::map<std::string, Entry, std::less<>> by_name_;
  std::uint64_t last_run_ = 0;
};

}  // namespace gfs::bus
