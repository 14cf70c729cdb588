// PresenceLoop: makes events of chunkservers that are lost, leave and come back.
//
// The state of a server is soft. Each time a server is lost, left or is back, that is logged once, so that no
// subscriber misses it. A suspect server is only a notice: subscribers that are not connected miss it.
//
// Owned by Master; lives on its loop.
#pragma once

#include <functional>
#include <set>
#include <utility>

#include "base/runtime/executor.h"
#include "bus/messages/events.h"
#include "master/cluster/servers/server_table.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class PresenceLoop {
 public:
  using Notice = std::function<void(bus::Event)>;

  PresenceLoop(Executor& executor, const MasterState& state, Journal& journal, ServerTable& servers, Notice notice)
      : executor_(executor), state_(state), journal_(journal), servers_(servers), notice_(std::move(notice)) {}

  // Runs until it is cancelled.
  Task<> run();

 private:
  Task<> look();

  Executor& executor_;
  const MasterState& state_;
  Journal& journal_;
  ServerTable& servers_;
  const Notice notice_;
  std::set<ServerId> suspects_;  // that this master heard before
  std::set<ServerId> heard_;
};

}  // namespace gfs::master
