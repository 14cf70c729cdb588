// ChunkWatch: follows the masters' log with a state of its own, and compares it with the servers' disks and with health.
//
//   minimum     a new chunk becomes writable with fewer than two members, or than its policy demands
//   reserve     a copy of a chunk that keeps two running replicas leaves its target below floor_for_copies()
//   health      health is OK although a live chunk has lacked a replica for half a minute
//   collection  health shows GFS_COLLECTION_REFUSED
//
// Create it while the leader still has the whole log. One thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "master/state/state.h"
#include "tests/sim/site/operator.h"

namespace gfs::sim::full_disks {

class ChunkWatch {
 public:
  explicit ChunkWatch(Operator& op);

  // `repair`: within ten minutes, there is a moment when every live chunk has three running members.
  Task<> expect_three_replicas();
  // Returns the last time that the log showed a copy of a chunk, for repair, rebalancing or compaction.
  Instant copied_at() const { return copied_at_; }
  // The masters' state as of about a second ago.
  const master::MasterState& state() const { return state_; }
  // Returns the chunks of files and snapshots, without the trash.
  std::map<ChunkHandle, master::Chunk> live_chunks() const;
  std::string counts() const;
  // Says how full each disk is, and how much of the live data has one, two or three running replicas.
  std::string describe_space() const;

 private:
  Task<> run();
  Task<> follow_log();
  void apply(const master::Op& op, std::uint64_t index);
  void check_first_activation(ChunkHandle handle);
  void note_members(const master::ReconfigureOp& op);
  void check_reserve(ServerId id, const std::vector<ChunkHandle>& copied);
  void check_health(const bus::ClusterStatus::Reply& status, Instant asked);
  void find_short_chunks();

  // The free space of a server if everything but the `live` chunks were purged, and the latest arrivals had not come.
  std::uint64_t free_after_purging(Daemon& server, const std::map<ChunkHandle, master::Chunk>& live) const;
  Daemon* find_server(ServerId id) const;
  bool is_steady(ServerId id) const;

  Operator& op_;
  Site& site_;
  const std::unique_ptr<ClientProcess> client_;

  master::MasterState state_{kFullDisksChunkSize};
  std::uint64_t followed_ = 0;
  std::map<ServerId, Instant> down_at_;
  std::map<ChunkHandle, std::set<ServerId>> ever_members_;
  std::map<ChunkHandle, Instant> entitled_at_;  // when a chunk last took space to which the reserve does not apply
  std::map<ChunkHandle, Instant> short_since_;
  std::set<ServerId> ran_;                                  // at the last look for short chunks
  std::map<ServerId, std::vector<ChunkHandle>> unchecked_;  // background copies, by target
  Instant copied_at_{}, whole_at_{};
  std::uint64_t new_chunks_ = 0, new_with_two_ = 0, copies_ = 0;
  std::uint32_t fullest_percent_ = 0;
  TaskGroup tasks_;
};

}  // namespace gfs::sim::full_disks
