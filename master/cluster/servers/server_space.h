// ServerSpace: tracks whether a server has free space, with hysteresis for disks that hover at the limit.
//
// A server that was full gets no copies of existing chunks until a little more than one chunk is free, and for at least
// a minute. That delay doubles each time it fills up again within an hour, up to half an hour. New chunks are placed
// there as soon as one fits, and so is a copy that a waiting writer needs to reach the minimum of replicas. The delay
// ends when deleted replicas have made room: on a disk that the trash keeps nearly full, a long repair runs out of
// space again and again.
//
// Pure: `now` is an argument. Owned by ServerTable.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/disk/free_space.h"
#include "base/time.h"

namespace gfs::master {

class ServerSpace {
 public:
  // Records a heartbeat. `disk_full` means that one of the disks rejects writes.
  void note(const FreeSpace& space, bool disk_full, Instant now) {
    const FreeSpace less = space.less(space.chunk / 4);
    if (space.full() && !full_) run_out(now);
    full_ = space.full() || (full_ && less.full());
    nearly_full_ = space.nearly_full() || (nearly_full_ && less.nearly_full());
    disk_full_ = disk_full;
    space_ = space;
  }
  void note_chunk_size(std::uint64_t bytes) { space_.chunk = bytes; }
  // Records how many bytes its replicas take. Call it after note().
  void note_used(std::uint64_t used, Instant now) {
    most_used_ = now < until_ ? std::max(most_used_, used) : used;
    if (used + space_.chunk / 2 > most_used_ || space_.less(space_.chunk).full() || disk_full_) return;
    until_ = {};
    times_ = 0;
  }
  // Records that the server ran out of space.
  void run_out(Instant now) {
    if (now < until_) return;
    times_ = now < last_ + 1h ? std::min(times_ + 1, 6) : 1;
    last_ = now;
    until_ = now + std::min<Duration>(1min * (1 << (times_ - 1)), 30min);
  }

  bool full() const { return full_ || disk_full_; }
  bool nearly_full() const { return nearly_full_; }
  bool takes_replicas(Instant now) const { return !full_ && now >= until_; }
  // Whether its existing chunks have space for at least a few more writes.
  bool takes_writes() const { return space_.capacity == 0 || space_.free >= space_.chunk / 16; }
  // The space of its writable disks, as of the last heartbeat.
  const FreeSpace& space() const { return space_; }

 private:
  FreeSpace space_;
  bool full_ = false, nearly_full_ = false, disk_full_ = false;
  int times_ = 0;
  std::uint64_t most_used_ = 0;  // during the present delay
  Instant last_{}, until_{};
};

}  // namespace gfs::master
