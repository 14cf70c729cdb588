// LocalBackupDisk: the directory of `backup_to` on this machine. It has its own threads, so a hung disk stops nothing else.
#pragma once

#include "base/disk/disk_workers.h"
#include "base/disk/posix_disk.h"
#include "master/settings.h"

namespace gfs::master {

class LocalBackupDisk {
 public:
  LocalBackupDisk() = default;
  LocalBackupDisk(const LocalBackupDisk&) = delete;
  LocalBackupDisk& operator=(const LocalBackupDisk&) = delete;
  ~LocalBackupDisk();

  // Completes the settings, unless they have no path. The directory need not exist.
  Result<> open(Executor& executor, Settings::BackupTo& settings);

 private:
  std::unique_ptr<PosixDisk> disk_;
  std::shared_ptr<DiskWorkers> creator_;
};

// Creates the directory for its owner alone, unless its disk is not mounted. This may block.
Result<> create_backup_directory(const std::string& path);

}  // namespace gfs::master
