// OverwriteStamper: stamps a chunk of each file that is overwritten after a backup file, once for each backup.
//
// A restore gives such a file its new bytes with its old times. The stamp lets the restored master correct them
// (restored_overwrites.h). A new leader stamps a file again, which does no harm.
//
// No client waits for this. Owned by Leadership; lives on its loop.
#pragma once

#include <map>
#include <set>

#include "master/cluster/layout/layout.h"
#include "master/files/backup/backup_service.h"
#include "master/log/events/event_log.h"

namespace gfs::master {

class OverwriteStamper {
 public:
  OverwriteStamper(const MasterState& state, const ServerTable& servers, Layout& layout, const BackupService& backups,
                   bus::Endpoint& endpoint)
      : state_(state), servers_(servers), layout_(layout), backups_(backups), endpoint_(endpoint) {}

  void note(const std::vector<bus::Event>& events);
  // Notes the overwrites of the last minutes, which the previous leader may not have stamped. `log` outlives the task.
  Task<> take_over(EventLog& log);

 private:
  // The overwrites of files that have been written since that time.
  std::vector<bus::Event> overwrites_in(const EventBlock& block, bus::EventPosition after, WallMs since) const;
  // Each file has its own task, because a file that snapshots keep sharing can take many seconds on slow disks.
  void start_stamps();
  Task<> take_turn(InodeId file);
  Task<> stamp(InodeId file, std::int64_t ctime_ns);

  const MasterState& state_;
  const ServerTable& servers_;
  Layout& layout_;
  const BackupService& backups_;
  bus::Endpoint& endpoint_;
  WallMs backup_ = 0;
  std::set<InodeId> noted_;              // since that backup
  std::map<InodeId, std::int64_t> due_;  // with the stamps
  std::set<InodeId> stamping_;           // these files have a task
  InodeId last_turn_;
  TaskGroup tasks_;
};

}  // namespace gfs::master
