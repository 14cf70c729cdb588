// DecisionBroadcast: spreads what the master decided about chunkservers through the members' gossip: lost, back,
// drained.
//
// Owned by Master; lives on its loop.
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "base/runtime/executor.h"
#include "gossip/gossip_service.h"
#include "master/cluster/servers/server_table.h"

namespace gfs::master {

class DecisionBroadcast {
 public:
  // True: the server drains and has no chunks left. False: it does not drain. Nothing: it drains and may have chunks.
  using Drained = std::function<std::optional<bool>(ServerId)>;

  DecisionBroadcast(Executor& executor, ServerTable& servers, gossip::GossipService& gossip, Drained drained)
      : executor_(executor), servers_(servers), gossip_(gossip), drained_(std::move(drained)) {}

  // Runs until it is cancelled.
  Task<> run();

 private:
  void look();

  Executor& executor_;
  ServerTable& servers_;
  gossip::GossipService& gossip_;
  const Drained drained_;
};

}  // namespace gfs::master
