// SnapshotSchedules: which paths the leader snapshots at which intervals, and the snapshots that each schedule has.
//
// Times are the master's (MasterState::time_at), and snapshots are ordered by their creation. So a step of the wall clock
// neither creates nor deletes a snapshot.
//
// Pure: part of the state that the log rebuilds.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"

namespace gfs::master {

class SnapshotSchedules {
 public:
  static constexpr std::size_t kMax = 100;
  static constexpr WallMs kEveryMin = 1000, kEveryMax = 366ll * 24 * 3600 * 1000;

  struct Key {
    std::string path;
    WallMs every = 0;
    auto operator<=>(const Key&) const = default;
  };
  struct Schedule {
    std::uint32_t keep = 0;
    WallMs due = 0;                       // of the next snapshot
    std::vector<InodeId> snapshots = {};  // their heads, the oldest first
  };

  const std::map<Key, Schedule>& all() const { return schedules_; }

  // A new schedule is due `now`; of an existing one only `keep` changes. invalid_argument, too_large.
  Result<> set(const Key& key, std::uint32_t keep, WallMs now);
  // With an interval of 0, ends all schedules of the path. not_found.
  Result<> end(const Key& key);
  // Adds a snapshot to the schedule, if that still exists. The next one is due at the first of its times after `now`.
  void note_created(const Key& key, InodeId head, WallMs now);
  void note_removed(InodeId head);

  // Empty if there is no schedule.
  std::string freeze() const;
  // Loads what freeze() returned; malformed.
  Result<> load(std::string_view piece);
  std::string dump() const;

 private:
  std::map<Key, Schedule> schedules_;
};

}  // namespace gfs::master
