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
    // An interval of 0 selects all schedules of the path.
    bool selects(const Key& other) const { return other.path == path && (every == 0 || other.every == every); }
  };
  struct Schedule {
    std::uint32_t keep = 0;
    WallMs due = 0;                       // of the next snapshot
    std::vector<InodeId> snapshots = {};  // their heads, the oldest first
    bool locked = false;
  };

  const std::map<Key, Schedule>& all() const { return schedules_; }

  // A new schedule is due `now`; of an existing one only `keep` changes. invalid_argument, too_large.
  Result<> set(const Key& key, std::uint32_t keep, WallMs now);
  // With an interval of 0, ends all schedules of the path. not_found.
  Result<> end(const Key& key);
  // Returns the snapshots of the selected schedules. not_found.
  Result<std::vector<InodeId>> set_locked(const Key& key, bool locked);
  bool is_locked(const Key& key) const { return schedules_.contains(key) && schedules_.at(key).locked; }
  // Adds a snapshot to the schedule, if that still exists. The next one is due at the first of its times after `now`.
  void note_created(const Key& key, InodeId head, WallMs now);
  void note_removed(InodeId head);

  // Empty if there is no schedule.
  std::string freeze() const;
  // Loads what freeze() returned; malformed.
  Result<> load(std::string_view piece);
  // The locks have their own piece, which is empty if there are none, and is loaded afterwards.
  std::string freeze_locks() const;
  Result<> load_locks(std::string_view piece);
  std::string dump() const;

 private:
  std::map<Key, Schedule> schedules_;
};

}  // namespace gfs::master
