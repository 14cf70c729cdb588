// TurnoverFile: keeps the counts of a QuarantineLimit across restarts.
//
// The file is overwritten in place, and synced only after large changes. If it is missing or damaged, all replicas in quarantine count against
// the limit, which only delays collection.
//
// Owned by QuarantineService; lives on its loop.
#pragma once

#include <optional>

#include "base/disk/disk.h"
#include "chunkserver/repair/quarantine_limit.h"

namespace gfs::chunkserver {

class TurnoverFile {
 public:
  struct Saved {
    WallMs time = 0;  // the master's
    QuarantineLimit::Turnover turnover;
  };

  explicit TurnoverFile(Disk& disk) : disk_(disk) {}

  Task<Saved> load();
  // Does nothing unless the counts have changed enough to be worth a write.
  Task<> save(Saved saved);

 private:
  Disk& disk_;
  Saved written_;
  bool is_named_ = false;  // the file's directory has been synced
};

}  // namespace gfs::chunkserver
