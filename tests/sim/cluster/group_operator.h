// GroupOperator: simulates the operator of the Raft group. If a master's disk is permanently lost, it removes that
// master and adds a new master with an empty disk.
//
// One thread.
#pragma once

#include "base/random.h"
#include "base/runtime/task_group.h"
#include "client_cli/client/filesystem.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/environment/sim_executor.h"
#include "tests/sim/plan.h"

namespace gfs::sim {

class GroupOperator {
 public:
  // In a cluster with keys, the first master must have been formatted.
  GroupOperator(SimExecutor& world, bus::SimNetwork& network, Cluster& cluster, const Plan& plan);

  // Destroys a master's disk, and replaces the master in the background. Does nothing while another master is being
  // replaced, is a learner or lags, because committed entries could then be lost.
  void replace(int number);
  // Runs a fault that damages one master, under the same conditions, and waits until the group is whole again.
  Task<> while_others_are_intact(Task<> fault);
  // Transfers the leadership.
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
