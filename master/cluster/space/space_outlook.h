// SpaceOutlook: the free space of the whole cluster, and what repair needs of it. `df` on a mount, `status`, health, the
// page and the commands that move data all get their figures here, and it gets them from the servers' SpaceAccounts.
//
// The census supplies the removed bytes of each account. A small chunk table is counted again whenever something was
// deleted. The count of a large one is up to a few minutes old, so the free space also includes the files that have
// been deleted since. A recorder that deletes until `df` shows room would otherwise delete far too much.
//
// Owned by Leadership; pure: `now` is an argument.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "bus/messages/client/master.h"
#include "master/cluster/repair/garbage_tally.h"
#include "master/cluster/repair/repair_clock.h"
#include "master/cluster/repair/space_census.h"
#include "master/cluster/space/repair_forecast.h"

namespace gfs::master {

class SpaceOutlook {
 public:
  struct Sources {
    const MasterState& state;
    ServerTable& servers;
    const GarbageTally& garbage;
    const RepairClock& clock;
    SpaceCensus::DeadBytes dead_bytes;
    std::uint32_t replicas = 3;  // the default of new files
  };
  // In bytes of files.
  struct FileSpace {
    std::uint64_t total = 0, free = 0;
    bool partial = false;  // some servers that may be up have not given this leader their figures yet
  };

  explicit SpaceOutlook(Sources from);

  // Call this after ops have been applied.
  void note_applied(const std::vector<DroppedChunk>& dropped);
  // Continues the census of a large table.
  void advance(Instant now);
  // False until a new leader has counted a large table. Until then, the forecasts know of no data.
  bool has_counted() const { return census_.is_small() || counted_at_ != Instant::min(); }

  FileSpace for_files(std::uint32_t replicas, Instant now);
  // Divides the bytes of all replicas by their use.
  const SpaceCensus::Space& shares(Instant now);
  bus::ClusterStatus::Room room(Instant now);
  // What the copies that are due need. A server that reboots or is in maintenance needs no space elsewhere.
  RepairForecast due(Instant now);
  // What repair would need if these servers were gone too, and none of those that are down returned.
  RepairForecast without(const std::set<ServerId>& leaving, Instant now);

 private:
  std::uint64_t live_bytes() const;
  std::int64_t in_file_bytes(std::int64_t replica_bytes) const;
  // Bytes of files that this leader has seen being deleted, less those that have become garbage.
  std::int64_t not_garbage_yet() const;
  // Counts a small table again if its last count may be out of date.
  void refresh(Instant now);
  void count(Instant now);
  void publish();
  bool is_present(ServerId server, Instant now) const;
  RepairServers repair_servers(const std::set<ServerId>& leaving, Instant now) const;
  void add_largest(bus::ClusterStatus::Room& room, Instant now);

  // Set once.
  const Sources from_;

  // State.
  SpaceCensus census_;
  std::uint64_t live_bytes_ = 0, trashed_bytes_ = 0;
  std::int64_t deleted_bytes_ = 0;
  struct {
    std::int64_t trashed = 0, deleted = 0;
  } begun_;                        // when the running pass of the census began
  std::int64_t counted_late_ = 0;  // bytes in the last count that were deleted after its mark
  Instant counted_at_ = Instant::min();
  std::uint64_t counted_index_ = 0;
  bool has_deleted_ = true;  // since the last count
};

}  // namespace gfs::master
