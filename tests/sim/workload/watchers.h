// Watchers: subscribers of the master's events during all faults. They crash, too, and continue from the position that
// they had saved. In the end each must have received exactly the events of the log, once and in order.
//
// The expected events are computed from the log on the master's disk, without the master. One thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/runtime/task_group.h"
#include "client_cli/client/subscriber.h"
#include "tests/sim/cluster/master_log.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/history/history.h"
#include "tests/sim/keys/client_process.h"
#include "tests/sim/plan.h"

namespace gfs::sim {

class Watchers {
 public:
  Watchers(SimExecutor& world, bus::SimNetwork& network, const Plan& plan);
  ~Watchers();

  void start(ClientKey key);
  // Each watcher reads on until there are no new events.
  void stop() { stopping_ = true; }
  bool done() const;
  // The watchers that are not done, and their positions.
  std::string under_way() const;
  // The number of events that all watchers received.
  std::size_t received() const;
  void check(History& history, const MasterLogs& logs) const;

 private:
  struct Life;
  struct Watcher {
    std::string host;
    client::Subscription subscription;  // for the next life
    std::vector<std::string> received;
    bus::EventPosition last;  // of the last event received
    std::string wrong;        // an event that came twice or out of order
    std::uint64_t lives = 0;
    std::unique_ptr<Life> life;
    bool finished = false;
  };

  void begin(Watcher& watcher);
  Task<> watch(Watcher& watcher);
  void take(Watcher& watcher, const std::vector<bus::Event>& events);

  SimExecutor& world_;
  bus::SimNetwork& network_;
  const Plan& plan_;
  ClientKey key_;
  Random random_;
  bool stopping_ = false;
  std::vector<Watcher> watchers_;
};

}  // namespace gfs::sim
