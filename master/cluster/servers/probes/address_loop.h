// AddressLoop: periodically checks that each live chunkserver is reachable at its address.
//
// Heartbeats prove only that a server can reach the master. If its address has changed or a firewall blocks it, every
// write to it fails although it looks healthy. Another server therefore probes each address once per `lost_after` (10
// s; see AddressProbe). If several rounds fail for most of that time, ServerTable ignores the server's heartbeats until
// it is reachable again.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <map>

#include "base/random.h"
#include "base/runtime/task_group.h"
#include "master/cluster/servers/probes/address_probe.h"
#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

class AddressLoop {
 public:
  AddressLoop(Executor& executor, Random& random, const MasterState& state, ServerTable& servers, AddressProbe& probe)
      : executor_(executor), random_(random), state_(state), servers_(servers), probe_(probe) {}

  // Runs until it is cancelled.
  Task<> run();

 private:
  struct Watch {
    Instant next{};         // the time of the next check
    Instant since{};        // the first of the failed rounds
    unsigned failures = 0;  // in a row
    bool in_progress = false;
  };

  void start_due_checks();
  Task<> check(ServerId server, AddressProbe::Subject subject, Duration time);
  void note_result(ServerId server, Watch& watch, const Result<>& there);

  // Set once.
  Executor& executor_;
  Random& random_;
  const MasterState& state_;
  ServerTable& servers_;
  AddressProbe& probe_;

  // State.
  std::map<ServerId, Watch> watches_;  // servers with heartbeats
  TaskGroup group_;
};

}  // namespace gfs::master
