// TreeService: answers requests that go through whole trees.
//
// Owned by Leadership; lives on its loop. Each page takes one bounded iteration
// (master/files/services/answers/tree_answers.h).
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/client/tree.h"
#include "master/cluster/repair/chunk_census.h"
#include "master/state/state.h"

namespace gfs::master {

class TreeService {
 public:
  TreeService(const MasterState& state, ChunkCensus& census) : state_(state), census_(census) {}

  void serve(bus::Endpoint& endpoint);

  Task<bus::ListTree::Reply> list(bus::ListTree ask, bus::Caller caller);
  Task<bus::ListUsage::Reply> list_usage(bus::ListUsage ask, bus::Caller caller);
  Task<bus::ListAtRisk::Reply> list_at_risk(bus::ListAtRisk ask, bus::Caller caller);

 private:
  const MasterState& state_;
  ChunkCensus& census_;
  Executor* executor_ = nullptr;
};

}  // namespace gfs::master
