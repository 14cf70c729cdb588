// LossLoop: finds out whether chunkservers that send no heartbeats still live.
//
// It dials them over new connections, in rounds (loss_detector.h), asks the other members, and reads their gossip. All
// servers at once, each probe with its own deadline. The server table decides what they count as.
//
// Owned by Master; lives on its loop.
#pragma once

#include <functional>
#include <map>
#include <string_view>

#include "base/runtime/task_group.h"
#include "gossip/gossip_service.h"
#include "master/cluster/servers/probes/server_probe.h"
#include "master/cluster/servers/server_table.h"

namespace gfs::master {

class LossLoop {
 public:
  LossLoop(Executor& executor, ServerTable& servers, ServerProbe& probe, gossip::GossipService& gossip)
      : executor_(executor), servers_(servers), probe_(probe), gossip_(gossip) {}

  // Called at each change of a server's state (ServerTable::state), with the number of rounds that had begun.
  std::function<void(ServerId, std::string_view state, unsigned rounds)> on_state;

  // Runs until it is cancelled.
  Task<> run();

 private:
  struct Search {
    std::uint64_t beats = 0;  // heartbeats before this silence
    unsigned next = 0;        // round
    Instant asked{};          // when the other members were asked
  };

  void look();
  void search(ServerId id, const Server& server, Instant now);
  void report_change(ServerId id, const Server& server, Instant now);
  Task<> dial(ServerId server);

  // Set once.
  Executor& executor_;
  ServerTable& servers_;
  ServerProbe& probe_;
  gossip::GossipService& gossip_;

  // State.
  std::map<ServerId, Search> searches_;
  std::map<ServerId, std::string_view> states_;  // as reported last
  TaskGroup group_;
};

}  // namespace gfs::master
