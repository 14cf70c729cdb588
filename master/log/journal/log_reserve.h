// LogReserve: a file that keeps space free for the log. On a full disk it is removed. Then ops that free space (remove,
// purge) can still be logged, and all others are refused. The file is made again when the disk has twice its size free.
//
//   DATA/reserve   zeros
//
// Owned by Master; lives on its loop.
#pragma once

#include <cstdint>

#include "base/disk/disk.h"
#include "base/runtime/task.h"
#include "base/runtime/task_group.h"

namespace gfs::master {

class LogReserve {
 public:
  // 0: there is no reserve, and nothing is ever spent.
  LogReserve(Disk& disk, std::uint64_t size) : disk_(disk), size_(size) {}

  // Makes the file if it is missing and the disk has space; else it counts as spent. io_error and the like, but not
  // no_space. May be repeated.
  Task<> open();
  // Removes the file: its space is free for the log. False: it was removed before, or there is none.
  Task<bool> spend();
  // Makes it again if the disk has twice its size free.
  Task<> restore();
  bool spent() const { return spent_; }

 private:
  Task<> make();
  Task<bool> make_if_possible();

  Disk& disk_;
  const std::uint64_t size_;
  bool spent_ = false;
  Semaphore turn_{1};
};

}  // namespace gfs::master
