// LackingChunks: reports under-replicated chunks to operators.
//
// The repair queue is bounded, and holds only chunks that can be repaired now. Operators need to see every chunk that
// lacks replicas, and why it is not being repaired. This class makes `repair status` agree with `status`, and supplies
// the reasons.
//
// Owned by OperationsService; pure: `now` is an argument.
#pragma once

#include <string>

#include "bus/messages/client/repair.h"
#include "master/cluster/repair/chunk_census.h"
#include "master/cluster/repair/repair_planner.h"

namespace gfs::master {

class LackingChunks {
 public:
  LackingChunks(const MasterState& state, const ServerTable& servers, const RepairPlanner& planner, ChunkCensus& census)
      : state_(state), servers_(servers), planner_(planner), census_(census) {}

  // Completes the reply of RepairLoop, which lists only the queued chunks.
  void add_to(bus::ListRepairs::Reply& reply, std::size_t limit, Instant now);
  // Explains why a chunk is not queued for repair. Returns an empty string if it is queued or lacks no replica.
  std::string why(ChunkHandle handle, Instant now);

 private:
  std::string why(ChunkHandle handle, const Chunk& chunk, Instant now) const;

  const MasterState& state_;
  const ServerTable& servers_;
  const RepairPlanner& planner_;
  ChunkCensus& census_;
};

}  // namespace gfs::master
