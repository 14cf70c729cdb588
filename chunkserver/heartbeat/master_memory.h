// MasterMemory: the highest position of the master's log that this server has seen, kept across restarts.
//
// A master that is behind this position runs on a directory that was restored from a backup, or has lost the end of its
// log. It may take the only replicas of a file for garbage. So it is refused: this server does not obey it.
//
// DATA/master_seen: magic, format, cluster id, position, CRC; replaced atomically. A new epoch is written at once, a
// new position after some seconds. So a crash may lose the latest positions, which only makes the check less strict.
//
// DATA/epochs_counted_since: the same format, only with a time.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <algorithm>
#include <optional>
#include <string>

#include "base/disk/disk.h"
#include "base/id.h"
#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"
#include "bus/messages/log_position.h"

namespace gfs::chunkserver {

class MasterMemory {
 public:
  static constexpr Duration kWriteAfter = 10s;

  MasterMemory(Executor& executor, Disk& disk) : executor_(executor), disk_(disk) {}

  // A damaged file is logged and ignored. wrong_version.
  Task<> load(ClusterId cluster);
  const bus::LogPosition& seen() const { return seen_; }
  // The master's time at which this server first saw the current epoch. If that is a later one than the first, it counts
  // from this release on: earlier ones promised to keep for ever what earlier epochs had written.
  std::int64_t epoch_since_ms() const {
    return seen_.epoch > 1 && epoch_since_ms_ != 0 ? std::max(epoch_since_ms_, counts_since_ms_) : epoch_since_ms_;
  }
  // refused: names both positions and what to do.
  Result<> check(ServerId self, const bus::LogPosition& said) const;
  // Notes a position that check() has accepted. Returns when a new epoch is on the disk. Other changes are written in
  // the background, so that heartbeats never wait for a slow disk. A failed write is logged. `now_ms`: the master's
  // time.
  Task<> note(ClusterId cluster, bus::LogPosition said, std::int64_t now_ms = 0);
  // Waits until no write is running.
  Task<> idle() { return group_.idle(); }
  // Writes the latest position, at a clean stop.
  Task<> flush(ClusterId cluster);

 private:
  Task<> keep(ClusterId cluster, bus::LogPosition position);
  Task<> write(ClusterId cluster, bus::LogPosition position);
  Task<> load_count(ClusterId cluster);
  Task<> keep_count(ClusterId cluster);

  Executor& executor_;
  Disk& disk_;

  // State.
  bus::LogPosition seen_;
  bus::LogPosition written_;
  std::int64_t epoch_since_ms_ = 0;
  std::int64_t counts_since_ms_ = 0;  // the master's time when this release, or a later one, first ran here
  std::optional<Instant> tried_;      // when the last write began
  TaskGroup group_;                   // one write at a time
};

struct MasterSeen {
  bus::LogPosition position;
  std::int64_t epoch_since_ms = 0;
};
std::string encode_master_seen(ClusterId cluster, const MasterSeen& seen);
// corrupt, wrong_version. wrong_cluster: the file belongs to another cluster.
Result<MasterSeen> decode_master_seen(const Bytes& bytes, ClusterId cluster);

}  // namespace gfs::chunkserver
