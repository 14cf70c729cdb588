// Makes a master's directory of a backup.
//
// The new directory is one of a later log epoch than the backup: chunkservers follow it, and never again the master that
// was lost. If a crash interrupts this, the next try begins anew.
#pragma once

#include <memory>
#include <string>

#include "base/disk/disk.h"
#include "master/backup/backup_file.h"
#include "master/checkpoint/checkpoint_store.h"
#include "master/journal/log_store.h"
#include "master/recovery/identity.h"

namespace gfs::master {

// Reads all of the file, and verifies it. not_found; corrupt, wrong_version: say what is wrong with it.
Result<std::shared_ptr<const Backup>> open_backup(const std::string& path);

// The state in it, put together as a start would.
Result<MasterState> load_backup(const Backup& backup, std::uint64_t chunk_size);

// As check_empty(), but what an interrupted restore has left does not count.
Task<> check_restorable(Disk& disk);
// The lock of such a directory. in_use: another restore is at work in it.
Task<std::unique_ptr<DiskLock>> lock_restorable(Disk& disk);
// Removes what an interrupted restore has left. With the directory's lock.
Task<> clear_unfinished(Disk& disk);
// The identity comes last. `epoch`: of the directory.
Task<Identity> restore(Disk& disk, CheckpointStore& checkpoints, LogStore& log, const Backup& backup,
                       std::uint64_t epoch);

}  // namespace gfs::master
