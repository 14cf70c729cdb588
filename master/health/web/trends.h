// Trends: measures the growth of the data and the speed of repair, to estimate when disks fill up and repair ends.
//
// Growth is summed per server, so adding or removing a server or disk does not count. Periods in which replicas are
// copied are excluded, because the replicas that they replace are not subtracted.
//
// Pure: `now` is an argument.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "base/time.h"
#include "bus/messages/client/master.h"
#include "bus/messages/monitoring.h"

namespace gfs::master {

// How fast a number has risen within a window of time. Keeps about a hundred values.
class Slope {
 public:
  struct Sample {
    Instant at;
    double value = 0;
  };

  explicit Slope(Duration window) : window_(window) {}
  void add(double value, Instant now);
  Duration measured() const { return samples_.empty() ? Duration::zero() : last_.at - samples_.front().at; }
  double per_second() const;
  // The oldest first.
  std::vector<Sample> samples() const;

 private:
  Duration window_;
  std::deque<Sample> samples_;
  Sample last_;
};

class Trends {
 public:
  static constexpr Duration kGrowthKnownAfter = 5min;

  Trends() = default;
  // Continues from the growth() of another master.
  Trends(const std::vector<bus::CopyHistory::Growth>& growth, Instant now);
  std::vector<bus::CopyHistory::Growth> growth(Instant now) const;

  void note_space(const std::vector<bus::ServerInfo>& servers, Instant now);
  // Call before note_space(), and every second while chunks need repair. `copied`: chunks so far. `busy`: copies run.
  void note_repair(std::uint64_t copied, bool busy, Instant now);

  // The growth in bytes per day, measured over the last day. Returns nullopt if there are too few samples.
  std::optional<double> growth_per_day() const;
  Duration growth_measured() const { return growth_.measured(); }
  // Returns nullopt if there are too few samples, or there is no growth.
  std::optional<double> days_until_full(std::uint64_t free) const;
  // Estimates the time to copy `chunks` at the recent rate. Returns nullopt if too few copies have finished.
  std::optional<double> repair_seconds(std::uint64_t chunks) const;

 private:
  struct Space {
    std::uint64_t used = 0, capacity = 0;
  };

  std::map<ServerId, Space> spaces_;
  double grown_ = 0;
  Slope growth_{24h};
  bool copying_ = false;              // at some time since the last note_space()
  std::deque<Slope::Sample> copies_;  // the count when copying began, and whenever it has risen since
  Instant repair_noted_{}, last_busy_{};
};

}  // namespace gfs::master
