// LevelUpgrade: raises the level of a log that an earlier version wrote (replay_rules.h), before its leader changes
// anything else. Services can therefore assume the newest rules.
//
// It first writes a backup into the master's directory, because the earlier version cannot continue with a log of a
// higher level. The backup holds no chunks back from deletion. Until the level is raised, the journal accepts no other
// op, so an election at any step leaves the old level or the new one, and the next leader continues from there.
//
// Owned by Leadership, which exists only once all committed entries are applied; lives on its loop.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "base/disk/disk.h"
#include "master/cluster/servers/directory_faults.h"
#include "master/files/backup/backup_service.h"
#include "master/log/consensus/raft_driver.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

// In the directory of the master that raised the level. The next upgrade replaces it.
inline constexpr std::string_view kUpgradeBackup = "before-upgrade.backup";

class LevelUpgrade {
 public:
  struct Parts {
    Executor& executor;
    Disk& disk;
    const MasterState& state;
    Journal& journal;
    RaftDriver& group;
    BackupService& backups;
    DirectoryFaults& faults;
  };

  explicit LevelUpgrade(Parts parts);

  // Fails with unavailable until the level is raised. The error says what the upgrade waits for.
  Result<> check_done() const;
  // Retries until the level is raised. A master that the journal's guard stops writes nothing meanwhile.
  Task<> run();

 private:
  Task<> attempt();
  Task<> write_backup();

  const Parts parts_;
  bool has_backup_ = false;
  std::optional<Error> failure_;  // of the last attempt
};

// Runs on every master. If its log has an earlier level, this waits until a leader has raised it, and then writes a
// checkpoint. An earlier version then refuses the directory at its start, and not only when it applies that entry.
Task<> conclude_upgrade(Executor& executor, Disk& disk, const MasterState& state, Checkpointer& checkpointer);

}  // namespace gfs::master
