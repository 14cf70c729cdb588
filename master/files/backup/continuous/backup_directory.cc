#include "master/files/backup/continuous/backup_directory.h"

#include "base/disk/small_file.h"
#include "base/log.h"
#include "base/probe.h"
#include "master/files/backup/backup_file.h"

namespace gfs::master {

Task<> BackupDirectory::lock() {
  const std::string record = "backup_to", lock_file = "backup.lock";
  Disk& disk = *settings_.disk;
  lock_.reset();
  const Result<Bytes> used = co_await read_small(data_, record, settings_.path.size()).outcome();
  const bool is_known = used && used->view() == settings_.path;
  if (!co_await disk.exists(lock_file) && !co_await disk.exists(kCurrentBackup)) {
    if (is_known || !used) {
      co_await fail(Code::not_found,
                    "it is empty or missing; mount its disk, or for a new disk remove the file `backup_to` from the "
                    "master's data directory");
    }
    if (settings_.create) co_await settings_.create();
  }
  lock_ = co_await disk.lock(lock_file);
  if (is_known) co_return;
  co_await disk.sync_directory("");
  co_await replace_small(data_, record, settings_.path);
}

Task<> BackupDirectory::set_aside(std::string why) {
  constexpr int kAsideMax = 64;
  Disk& disk = *settings_.disk;
  if (!co_await disk.exists(kCurrentBackup)) co_return;
  for (int number = 1; number <= kAsideMax; ++number) {
    const std::string name = fmt::format("{}{}.backup", kAsidePrefix, number);
    if (co_await disk.exists(name)) continue;
    co_await disk.rename(kCurrentBackup, name);
    co_await disk.sync_directory("");
    PROBE("a master set a continuous backup aside");
    log::warn("backup_set_aside", {{"as", settings_.path + "/" + name}, {"why", why}});
    co_return;
  }
  co_await fail(Code::refused, "{} backups are set aside there; remove those that you do not need", kAsideMax);
}

}  // namespace gfs::master
