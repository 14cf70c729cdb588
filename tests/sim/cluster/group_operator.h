// GroupOperator: the person who looks after the group of masters. If a master's disk is gone for good, the operator
// removes it from the group, and a new master with an empty disk joins.
//
// One thread.
#pragma once

#include "base/random.h"
#include "base/runtime/sim_executor.h"
#include "base/runtime/task_group.h"
#include "bus/sim_bus.h"
#include "client_cli/client/filesystem.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/plan.h"

namespace gfs::sim {

class GroupOperator {
 public:
  // In a cluster with keys, the first master must have been formatted.
  GroupOperator(SimExecutor& world, bus::SimNetwork& network, Cluster& cluster, const Plan& plan);

  // The master's disk breaks, unless another one is being replaced, or one of the masters does not vote yet or lags
  // behind: then committed entries could be lost. No caller has to wait for the replacement.
  void replace(int number);
  // Another master is to lead.
  void transfer();
  // Waits until all masters vote and have caught up, and one of them leads.
  Task<> until_whole();

 private:
  Task<bool> is_whole();
  Task<> exchange(int number);

  Cluster& cluster_;
  const Plan& plan_;
  NodeExecutor node_;
  Random random_;
  std::shared_ptr<bus::Keyring> keys_;
  bus::SimBus bus_;
  client::Filesystem filesystem_;
  bool replacing_ = false;
  TaskGroup tasks_;
};

}  // namespace gfs::sim
