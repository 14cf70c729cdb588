// GrowthFeed: tells the master which chunks have grown, for its live events (master/files/services/live_sizes.h).
//
// The master polls only while a client subscribes. Without polls the feed records nothing. With them, a write only
// marks its chunk, so it never waits for the master, and the feed holds at most one entry for each chunk.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "base/runtime/wait_list.h"
#include "bus/messages/cluster/chunk_growth.h"
#include "chunkserver/primary/primary_order.h"

namespace gfs::chunkserver {

class GrowthFeed {
 public:
  GrowthFeed(Executor& executor, const DiskSet& disks, const PrimaryOrder& order)
      : executor_(executor), disks_(disks), order_(order) {}

  Task<bus::AwaitGrowth::Reply> await(bus::AwaitGrowth ask, bus::Caller caller);
  // The callback for PrimaryOrder::on_written.
  void note(ChunkHandle handle);

 private:
  Task<> wait_for_write();
  void take_written(bus::AwaitGrowth::Reply& reply);
  void continue_scan(bus::AwaitGrowth::Reply& reply);
  void add(ChunkHandle handle, bus::AwaitGrowth::Reply& reply) const;

  // Set once.
  Executor& executor_;
  const DiskSet& disks_;
  const PrimaryOrder& order_;

  // State.
  std::uint64_t requests_ = 0;
  std::optional<Instant> polled_;  // the time of the latest request; empty: writes are not recorded
  std::set<ChunkHandle> written_;
  ChunkHandle listed_last_;             // of `written_`: the next reply continues there, so that no chunk starves
  std::optional<ChunkHandle> scanned_;  // how far the scan of all chunks has come; empty: it is complete
  WaitList<> changed_;
};

}  // namespace gfs::chunkserver
