// Timing: turns measured syncs, round trips and gaps between heartbeats into the slack for Raft's timeouts.
//
// It keeps the highest recent value of each, which halves every 30 s. On fast and idle hardware the time until the
// first election is that of the settings. Each election that fails doubles the time for the next one.
//
// Pure: time is an argument. Owned by RaftDriver.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"
#include "master/log/consensus/raft/raft.h"

namespace gfs::master::raft {

class Timing {
 public:
  // `limit`: of each timeout, with its slack.
  Timing(const Settings& settings, Duration limit)
      : election_min_(settings.election_min), most_(std::max(limit - settings.election_max, Duration::zero())) {}

  void note_sync(Duration took, Instant now) { sync_.note(took, now); }
  void note_round_trip(Duration took, Instant now) { round_trip_.note(took, now); }
  void note_gap(Duration gap, Instant now) { gap_.note(std::min(gap, kGapMax), now); }

  Duration round_trip(Instant now) const { return round_trip_.at(now); }
  // A round trip with a sync at each end.
  Duration round(Instant now) const { return round_trip_.at(now) + 2 * sync_.at(now); }

  // `failed`: elections since the group last had a working leader.
  Slack slack(std::uint64_t failed, Instant now) const {
    const Duration backoff = kBackoff * ((1 << std::min<std::uint64_t>(failed, 8)) - 1);
    const Duration silence = std::clamp(2 * gap_.at(now) - election_min_, Duration::zero(), most_);
    return {silence, std::min(round(now) + backoff, (most_ - silence) / 2),
            std::min(kQuorumWait + 2 * round(now) + backoff, most_)};
  }

 private:
  static constexpr Duration kHalfLife = 30s, kSampleMax = 2s, kGapMax = 1s, kBackoff = 50ms;
  // Stepping down protects nothing, as answers need a confirmed majority anyway. So it can wait for a busy follower.
  static constexpr Duration kQuorumWait = 700ms;

  class Peak {
   public:
    Duration at(Instant now) const { return value_ / (1 << std::min<std::int64_t>((now - when_) / kHalfLife, 30)); }
    void note(Duration value, Instant now) {
      if (value < at(now)) return;
      value_ = std::min(value, kSampleMax);
      when_ = now;
    }

   private:
    Duration value_{};
    Instant when_{};
  };

  Duration election_min_, most_;
  Peak sync_, round_trip_, gap_;
};

}  // namespace gfs::master::raft
