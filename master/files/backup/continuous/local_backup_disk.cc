#include "master/files/backup/continuous/local_backup_disk.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "base/disk/mount_points.h"
#include "base/disk/posix_file.h"

namespace gfs::master {

LocalBackupDisk::~LocalBackupDisk() {
  if (creator_) creator_->stop();
}

Result<> LocalBackupDisk::open(Executor& executor, Settings::BackupTo& settings) {
  if (settings.path.empty()) return {};
  // With the slash, the directory may be a symbolic link.
  auto disk = PosixDisk::open(settings.path + "/", executor,
                              {.workers = 2, .may_come_later = true, .is_private = true, .closes_on_workers = true});
  if (!disk) return fail(std::move(disk));
  auto creator = DiskWorkers::start(executor, settings.path, 1, 16);
  if (!creator) return fail(std::move(creator));
  disk_ = std::move(*disk);
  creator_ = std::move(*creator);
  settings.disk = disk_.get();
  settings.create = [this, path = settings.path] {
    return creator_->run<void>([path] { return create_backup_directory(path); });
  };
  return {};
}

Result<> create_backup_directory(const std::string& path) {
  if (Result<> mounted = check_mounted(path); !mounted) return mounted;
  if (::mkdir(path.c_str(), 0700) != 0) return errno == EEXIST ? Result<>() : errno_failure(errno, "create", path);
  const Descriptor parent(::open((path + "/..").c_str(), O_RDONLY | O_CLOEXEC), path);
  return ::fsync(parent.number()) == 0 ? Result<>() : errno_failure(errno, "sync the parent of", path);
}

}  // namespace gfs::master
