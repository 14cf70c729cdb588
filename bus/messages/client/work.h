// Client -> master: what health needs to know about sources, workers and watchers (docs/operations/work.md).
#pragma once

#include "bus/messages/client/group.h"

namespace gfs::bus {

// A due time or an expected period is at most this long.
inline constexpr std::int64_t kWorkPeriodMaxMs = 366LL * 24 * 3600 * 1000;
inline constexpr std::int64_t kKeepDue = -1;

// Raises GFS_SOURCE_SILENT whenever nothing below the directory has been written for this long.
//   not_a_directory · too_large: too many directories have this policy
struct SetExpected {
  static constexpr std::string_view kind = "master.set_expected";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.below = {path}}; }
  using Reply = Done;
  std::string path;
  std::int64_t every_ms = 0;  // 0 removes the policy
  GFS_FIELDS(path, every_ms);
};

// A member of a consumer group sends this regularly, and thereby promises to announce its end (WaitForTurn::leaving).
// It has no effect if the group does not exist.
struct ReportWorker {
  static constexpr std::string_view kind = "group.report";
  static constexpr Roles senders = kWriters;
  static constexpr std::int64_t kEveryMs = 30'000;
  Places places() const { return {.inodes = {inode}}; }
  using Reply = Done;
  InodeId inode;
  std::string group;
  ClientId member;
  std::int64_t due_ms = kKeepDue;  // the group raises GFS_GROUP_STALLED if a job waits for longer; 0: no limit
  GFS_FIELDS(inode, group, member, due_ms);
};

// Says which events below its path belong to a cursor, and how their deliveries go.
//   not_found: there is no such cursor · not_allowed: it belongs to another key
struct ReportWatcher {
  static constexpr std::string_view kind = "cursor.report";
  static constexpr Roles senders = kWriters;
  Places places() const { return Places::none(); }
  // `stopped` ends `failing`, unless the cursor has a due time.
  enum class Deliveries : std::uint8_t { unknown, working, failing, stopped };
  struct Reply {
    bool recorded = false;  // always set
    GFS_FIELDS(recorded);
  };
  std::string name;
  std::vector<std::string> kinds = {};  // as in EventFilter
  GroupRules patterns = {};             // for the names below the cursor's path
  std::int64_t due_ms = kKeepDue;       // GFS_WATCHER_BEHIND is raised if an event waits for longer; 0: no limit
  Deliveries deliveries = Deliveries::unknown;  // `failing` raises that code, too; `unknown` changes nothing
  std::uint32_t dead_letters = 0;               // events that have gone to the dead-letter file since the last report
  std::string path = {};                        // applies while the cursor belongs to no path
  GFS_FIELDS(name, kinds, patterns, due_ms, deliveries, dead_letters, path);
};

}  // namespace gfs::bus

MSGPACK_ADD_ENUM(gfs::bus::ReportWatcher::Deliveries)
