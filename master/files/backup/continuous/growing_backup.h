// GrowingBackup: writes and verifies the file of a continuous backup (backup_file.h).
//
// The file only grows, and each write is synced before the next, so a power cut tears at most the last one. It is opened
// for each write, so that a file which was removed or replaced is noticed.
//
// Owned by ContinuousBackup; lives on its loop.
#pragma once

#include "base/disk/disk.h"
#include "master/files/backup/backup_file.h"
#include "master/log/journal/log_entries.h"

namespace gfs::master {

class GrowingBackup {
 public:
  struct Place {
    Executor& executor;
    Disk& disk;
    std::string path;
  };

  // Replaces the file with one that has this checkpoint, and an empty log.
  static Task<std::shared_ptr<GrowingBackup>> create(Place place, BackupAbout about, std::shared_ptr<File> checkpoint,
                                                     std::uint64_t salt);
  // Verifies what the disk has, and changes nothing. `rest`: the pause for each unit of time that it has worked.
  static Task<std::shared_ptr<GrowingBackup>> read(Place place, int rest);

  explicit GrowingBackup(Place place) : place_(std::move(place)) {}
  // Cuts off an unfinished write. Call it between read() and append().
  Task<> trim();
  // After an error, the file must not be continued.
  Task<> append(LogEntries::Piece entries, std::uint64_t term);
  Task<> rename(std::string path);
  // Fails if the file is missing, or has another size.
  Task<> check_present();

  const BackupAbout& about() const { return about_; }
  std::uint64_t last_index() const { return log_.next - 1; }
  // The CRC32C of the last op that read() has found, and its index, which is 0 if there is none.
  std::pair<std::uint32_t, std::uint64_t> last_op() const { return last_op_; }
  std::uint64_t log_size() const { return log_.end; }
  std::uint64_t size() const { return log_begins_at_ + log_.end; }

 private:
  Place place_;
  BackupAbout about_;
  SegmentContent log_;
  std::uint64_t log_begins_at_ = 0;
  std::pair<std::uint32_t, std::uint64_t> last_op_;
};

}  // namespace gfs::master
