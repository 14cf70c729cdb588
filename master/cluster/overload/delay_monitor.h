// DelayMonitor: acts on the chunks whose writers are waiting, as their primaries report them in heartbeats.
//
//   a member is down or impaired   the chunk continues without it, before any writer has timed out
//   the writes advance             the chunk is busy, so timeouts of simple clients do not reconfigure it
//   they wait for the network      the members' links may be tested
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <set>

#include "master/cluster/layout/layout.h"
#include "master/cluster/overload/link_tests.h"

namespace gfs::master {

class DelayMonitor {
 public:
  DelayMonitor(const MasterState& state, ServerTable& servers, Layout& layout, bus::Endpoint& endpoint,
               LinkTests::OnSlow on_slow_link)
      : state_(state),
        servers_(servers),
        layout_(layout),
        executor_(endpoint.executor()),
        links_(endpoint, servers, layout.health, std::move(on_slow_link)) {}

  void note(const bus::Heartbeat& beat);

 private:
  Task<> relieve(ChunkHandle handle);

  const MasterState& state_;
  const ServerTable& servers_;
  Layout& layout_;
  Executor& executor_;

  LinkTests links_;
  std::set<ChunkHandle> relieving_;
  TaskGroup group_;
};

}  // namespace gfs::master
