// ContinuousBackup: keeps a checkpoint and the committed log after it in a second directory.
//
// It reads the log as a standby does, so no commit waits for it, and it copies the master's own checkpoints, so it needs no
// state in memory. A new file is built beside the current one, which keeps growing meanwhile, and then replaces it.
//
// Owned by FilesPart, also on a follower; lives on its loop.
#pragma once

#include "base/runtime/task_group.h"
#include "base/runtime/wait_list.h"
#include "bus/messages/events.h"
#include "master/cluster/keys/key_directory.h"
#include "master/files/backup/continuous/backup_directory.h"
#include "master/files/backup/continuous/growing_backup.h"
#include "master/log/log_part.h"

namespace gfs::master {

class ContinuousBackup {
 public:
  ContinuousBackup(LogPart& log, const KeyDirectory& keys);

  // Runs until it is cancelled.
  Task<> run();
  // Gives run() a moment to store the last entries.
  Task<> flush();
  // A database that is being changed is corrupt without its journal, so the entries that locate one are stored immediately.
  void note(const std::vector<bus::Event>& events);

 private:
  using Shared = std::shared_ptr<GrowingBackup>;

  // Ends only with an error.
  Task<> keep();
  // Continues the file that the directory has, or else says in `foreign_` why it must be set aside, if it must.
  Task<> adopt();
  Task<bool> continues(Shared found);
  Task<> catch_up(Shared backup, std::shared_ptr<EntryReader> reader);
  // Verifies and renews the file beside keep().
  Task<> maintain();
  Task<bool> is_intact();
  bool is_outdated() const;
  Task<Shared> build_next();
  Task<> report_faults();
  BackupAbout describe() const;
  GrowingBackup::Place place(std::string path) const;

  LogPart& log_;
  const KeyDirectory& keys_;
  Executor& executor_;
  BackupDirectory directory_;
  LogEntries entries_;
  Shared current_, next_;  // `next_` is complete, and waits for its rename
  std::string foreign_, failure_, renewal_failure_;
  Instant complete_at_;                             // the backup has everything that was applied before
  std::uint64_t checkpoint_of_epoch_ = UINT64_MAX;  // earlier ones may be of another epoch
  bool is_urgent_ = false;
  std::uint64_t rewrites_seen_ = 0;
  WaitList<void> wake_;
};

}  // namespace gfs::master
