// RepairLoop: brings chunks back to their goal of sound members, a few at a time, at a bounded speed.
//
// The server that is to join copies the chunk first, while clients go on writing to it. Only then a configuration with
// that server follows, so that mutations wait for the last difference only. The loop removes no members but lost and
// surplus ones. It also tells servers which chunks no longer belong to a file.
//
// Owned by Master; lives on its loop.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "bus/endpoint.h"
#include "bus/messages/client/repair.h"
#include "master/cluster/layout/decision_log.h"
#include "master/cluster/layout/layout.h"
#include "master/cluster/repair/copy_orders.h"
#include "master/cluster/repair/repair_planner.h"
#include "master/cluster/repair/replica_comparison.h"

namespace gfs::master {

class RepairLoop {
 public:
  static constexpr Duration kTick = 125ms, kTickShort = 25ms;
  static constexpr std::size_t kReleasesPerTick = 64;

  RepairLoop(MasterState& state, ServerTable& servers, Layout& layout, CopyOrders& copies, DecisionLog& decisions,
             bus::Endpoint& endpoint, RepairPlanner::Settings settings);

  Task<> run();
  // These chunks have lost their last file.
  void note_dropped(std::vector<DroppedChunk> more);

  // Lists at most `limit` repairs one by one. LackingChunks counts them, and adds what repair can do nothing for.
  bus::ListRepairs::Reply status(std::size_t limit) const;
  const RepairPlanner& planner() const { return planner_; }
  void on_redundancy(RepairPlanner::Redundancy redundancy) { planner_.on_redundancy(std::move(redundancy)); }
  // Very many servers are lost: copies wait.
  bool held_back() const { return planner_.clock().mass().has_value(); }
  // For people: what the chunk needs, and what that waits for.
  std::vector<std::string> describe(ChunkHandle handle) const;

 private:
  // The next piece of the walk is due, or an order has ended and others can begin.
  bool due() const;
  Instant now() const { return endpoint_.executor().now(); }
  Task<> repair(RepairPlanner::Order order);
  void repaired(ChunkHandle handle, Result<> result);
  // Whether servers could take a copy of the chunk, but none has the room.
  bool lacks_room(ChunkHandle handle) const;
  // Has a server copy the chunk and then join it.
  Task<> copy(ChunkHandle handle, bool can_wait);
  // Adds the impaired servers to `avoid`, unless no other server could take a copy.
  void avoid_impaired(ChunkHandle handle, const Chunk& chunk, std::vector<ServerId>& avoid);
  // Whether the target is impaired, and the chunk's writers can do without it.
  bool would_delay_writers(ChunkHandle handle, ServerId target);
  // The servers that could do it are busy.
  Error postpone(ChunkHandle handle, std::string why);
  // Why nothing is done for it now. Empty: its turn has come, or its repair is running.
  std::string why_not(ChunkHandle handle, const RepairPlanner::Pending& pending) const;
  void release_dropped();
  std::vector<ServerId> failed_targets(ChunkHandle handle);

  // Set once.
  MasterState& state_;
  ServerTable& servers_;
  Layout& layout_;
  CopyOrders& copies_;
  DecisionLog& decisions_;
  bus::Endpoint& endpoint_;

  // State.
  RepairPlanner planner_;
  ReplicaComparison comparison_;
  Instant planned_{};                                           // last
  bool ended_ = false;                                          // an order has ended since then
  std::set<ChunkHandle> postponed_;                             // the orders that are about to end this way
  std::vector<DroppedChunk> dropped_;                           // their servers do not know it yet
  std::map<std::pair<ChunkHandle, ServerId>, Instant> failed_;  // when this server could not copy the chunk
  std::map<ChunkHandle, std::string> errors_;                   // of the last try
  std::uint64_t copied_chunks_ = 0, failures_ = 0;
  TaskGroup group_;
};

}  // namespace gfs::master
