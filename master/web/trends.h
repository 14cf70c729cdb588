// Trends: how fast the disks fill and how fast repair goes, for saying when each will end.
//
// Growth is added up server by server, so a server or disk that comes or goes is no growth. Nor is the time in which
// replicas are copied: what they replace is not counted off.
//
// Pure: `now` is an argument.
#pragma once

#include <deque>
#include <map>
#include <optional>

#include "base/time.h"
#include "bus/messages/client/master.h"

namespace gfs::master {

// How fast a number has risen within a window of time. Keeps about a hundred values.
class Slope {
 public:
  explicit Slope(Duration window) : window_(window) {}
  void add(double value, Instant now);
  Duration measured() const { return samples_.empty() ? Duration::zero() : last_.at - samples_.front().at; }
  double per_second() const;

 private:
  struct Sample {
    Instant at;
    double value = 0;
  };
  Duration window_;
  std::deque<Sample> samples_;
  Sample last_;
};

class Trends {
 public:
  static constexpr Duration kGrowthKnownAfter = 5min;

  void note_space(const std::vector<bus::ServerInfo>& servers, Instant now);
  // Before note_space(). `copied`: chunks so far. `busy`: copies run.
  void note_repair(std::uint64_t copied, bool busy, Instant now);

  // Bytes, as in the last day; nothing: it is too early to say.
  std::optional<double> growth_per_day() const;
  Duration growth_measured() const { return growth_.measured(); }
  // Nothing: too early, or it does not grow.
  std::optional<double> days_until_full(std::uint64_t free) const;
  // Nothing: no copy has ended lately.
  std::optional<double> repair_seconds(std::uint64_t chunks) const;

 private:
  static constexpr Duration kRepairWindow = 5min;
  struct Space {
    std::uint64_t used = 0, capacity = 0;
  };

  std::map<ServerId, Space> spaces_;
  double grown_ = 0;
  Slope growth_{24h}, repair_{kRepairWindow};
  std::uint64_t copied_ = 0;
  bool copying_ = false;
};

}  // namespace gfs::master
