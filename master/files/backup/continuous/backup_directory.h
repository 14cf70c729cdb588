// BackupDirectory: locks the directory of a continuous backup, and sets files in it aside.
//
// DATA/backup_to has the directory's path once the master has used it. If it then has none of the master's files, it is
// taken for the mount point of a missing disk.
//
// Owned by ContinuousBackup; lives on its loop.
#pragma once

#include "base/disk/disk.h"
#include "master/settings.h"

namespace gfs::master {

class BackupDirectory {
 public:
  BackupDirectory(Disk& data, const Settings::BackupTo& settings) : data_(data), settings_(settings) {}

  // Takes the lock again, because it may be on another disk than before.
  Task<> lock();
  // Renames the current backup, if there is one.
  Task<> set_aside(std::string why);

 private:
  Disk& data_;
  const Settings::BackupTo& settings_;
  std::unique_ptr<DiskLock> lock_;
};

}  // namespace gfs::master
