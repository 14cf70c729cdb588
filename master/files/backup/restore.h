// Creates a master's data directory from a backup.
//
// The directory gets a later log epoch than the backup, so chunkservers follow the new master and reject the lost one.
// A restore that was interrupted by a crash starts again from scratch.
#pragma once

#include <memory>
#include <string>

#include "base/disk/disk.h"
#include "master/files/backup/backup_file.h"
#include "master/log/checkpoint/checkpoint_store.h"
#include "master/log/journal/log_store.h"
#include "master/log/recovery/identity.h"

namespace gfs::master {

// Returns the current file in the directory of a continuous backup, and any other path as it is.
std::string backup_file_at(const std::string& path);
// Returns the names of the backups that were set aside in that directory.
std::vector<std::string> backups_set_aside(const std::string& path);

// Returns the bytes of a backup file from an offset on, and none at its end.
using ReadBackupFile = std::function<Result<Bytes>(std::uint64_t offset)>;
Result<std::shared_ptr<const Backup>> verify_backup(ReadBackupFile read);
// Applies the log entries of a continuous backup.
Result<> apply_entries(MasterState& state, const std::vector<LogRecord>& records);
// One line for each key that a master with this state accepts.
std::vector<std::string> describe_valid_keys(const MasterState& state);
// Reads and verifies the whole file. Fails with not_found, corrupt or wrong_version.
Result<std::shared_ptr<const Backup>> open_backup(const std::string& path);

// Loads the state from a backup, as a master does at startup.
Result<MasterState> load_backup(const Backup& backup, std::uint64_t chunk_size);

// Like check_empty(), but ignores the remains of an interrupted restore.
Task<> check_restorable(Disk& disk);
// Checks and locks the directory. Fails with in_use if another restore is running there.
Task<std::unique_ptr<DiskLock>> lock_restorable(Disk& disk);
// Removes the remains of an interrupted restore. The caller must hold the directory's lock.
Task<> clear_unfinished(Disk& disk);
// Writes the directory with the log epoch `epoch`. The identity file is written last.
Task<Identity> restore(Disk& disk, CheckpointStore& checkpoints, LogStore& log, const Backup& backup,
                       std::uint64_t epoch);

}  // namespace gfs::master
