// FillForecast: finds the quotas, and the cluster, that will be full within a day.
//
// It samples the usage of each directory that has a quota, an expiry or a retention, without the usage of such directories
// below it. The rate of growth is the lowest one of the last three periods of two hours, so that one import does not
// count. The highest such rate of the last day applies, so that a quiet night ends no alarm. Each directory then grows for a day, or until its limits begin to delete or refuse data.
//
// Samples are only in memory. A new leader keeps the logged forecasts of raised alarms until it has its own.
//
// Owned by WorkMonitor; pure: time is an argument.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <optional>

#include "master/health/work/work_review.h"

namespace gfs::master {

class FillForecast {
 public:
  // `free_space` returns the room for files after purging, if the leader knows it.
  FillForecast(const MasterState& state, std::function<std::optional<std::uint64_t>()> free_space)
      : state_(state), free_space_(std::move(free_space)) {}

  void review(WorkReview& review);

 private:
  using Amounts = std::array<double, 2>;  // bytes and names
  struct Directory {
    InodeId above;                 // the nearest one that is sampled; {0} for the root
    std::deque<Amounts> own = {};  // the latest last
    Amounts peak = {};             // of its own rate
    std::array<WallMs, 2> peaked = {};
    Amounts rate = {};    // for each day, including the directories below it
    Amounts growth = {};  // within the next day, if its own quota did not exist
  };

  void sample();
  void find_directories();
  void forecast();
  // The most that expiry and retention let the directory grow.
  Amounts room_of_rules(InodeId id, const Directory& directory) const;
  std::optional<double> room_of_quota(InodeId id, std::size_t unit) const;
  void check(WorkReview& review, const WorkAlarm& alarm, double growth) const;

  const MasterState& state_;
  const std::function<std::optional<std::uint64_t>()> free_space_;

  std::map<InodeId, Directory> directories_;
  std::map<WorkAlarm, double> growing_;  // the forecasts above 0
  WallMs sampled_at_ = 0;
  std::size_t samples_ = 0;
};

}  // namespace gfs::master
