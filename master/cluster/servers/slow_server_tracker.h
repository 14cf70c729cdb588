// SlowServerTracker: which servers are slow although their heartbeats arrive in time (a gray failure).
//
// Primaries measure how long the members of their chunks take. A server is slow if most primaries measure it at more
// than 20 ms and five times the others for ten seconds. One primary is enough only if no other measures the server. At
// most a quarter of the servers is slow at once, the slowest ones: if all are slow, none is.
//
// While others can be had, a slow server gets no new chunks and does not become primary. It is tried again after a
// minute; if it was slow before, after two, four, and so on.
//
// Soft state. Owned by ServerTable; pure: `now` is an argument.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/id.h"
#include "base/time.h"
#include "bus/messages/cluster/chunkserver_master.h"

namespace gfs::master {

class SlowServerTracker {
 public:
  static constexpr double kTimes = 5;         // times what the others take
  static constexpr Duration kNoticed = 20ms;  // less does not matter
  static constexpr Duration kVerySlow = 750ms;
  static constexpr Duration kFor = 10s;    // before it counts
  static constexpr Duration kFresh = 10s;  // a report
  static constexpr Duration kHoldFirst = 1min, kHoldMost = 30min;
  static constexpr Duration kForgotten = 1h;  // after its last slow period

  // Replaces the last report of that primary.
  void report(ServerId primary, const std::vector<bus::Heartbeat::Pace>& paces, Instant now);
  void forget(ServerId server);
  // After report(); does something once a second at most. `up`: the number of servers that are up.
  void update(std::size_t up, Instant now);

  bool slow(ServerId server, Instant now) const {
    auto found = slow_.find(server);
    return found != slow_.end() && now < found->second.until;
  }
  // Slower than any healthy disk explains. An SD card beside SSDs is avoided, but is no reason for a warning.
  bool very_slow(ServerId server, Instant now) const {
    return slow(server, now) && slow_.at(server).finding.us >= to_us(kVerySlow);
  }
  std::size_t count_slow(Instant now) const;
  // For people; empty: it is not slow.
  std::string why(ServerId server, Instant now) const;

 private:
  struct Report {
    Instant at{};
    std::map<ServerId, std::uint64_t> paces;  // us
  };
  struct Finding {
    double times = 0;  // what others take; the median of the primaries
    std::uint64_t us = 0;
    std::size_t primaries = 0;  // that measured it
  };
  struct Slow {
    Instant since{}, until{};
    Duration hold{};
    Finding finding;
  };

  std::optional<Finding> examine(ServerId server, Instant now) const;

  std::map<ServerId, Report> reports_;      // by primary
  std::map<ServerId, Instant> candidates_;  // slow, but not for kFor yet: since when
  std::map<ServerId, Slow> slow_;
  Instant next_{};  // update
};

}  // namespace gfs::master
