// FileFaults: the fault `file` of the main simulation. It damages single files of the plan's victim, and of one master of
// a Raft group at a time. The daemon is restarted some time later, and must be back before the next file is damaged.
//
// It has its own random numbers and timers, so that it does not change the schedule of the other faults. One thread.
#pragma once

#include <functional>
#include <string>

#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/group_operator.h"
#include "tests/sim/faults/file_versions.h"

namespace gfs::sim {

class FileFaults {
 public:
  // `people`: null with one master. `on_loss` is called when the victim may have lost bytes.
  FileFaults(SimExecutor& world, Cluster& cluster, GroupOperator* people, const Plan& plan,
             std::function<void()> on_loss);

  void start();
  // Damages no more files. The daemons still have to repair those that are damaged.
  void calm() { calm_ = true; }

 private:
  Task<> strike_chunkserver();
  Task<> strike_masters();
  Task<> strike_master(int number);
  void damage_any_file(const std::string& host, SimDisk& disk, const FileVersions& versions);
  Task<> wait_for_restart();
  // Ends early when the calm phase begins.
  Task<> wait(Duration time);

  SimExecutor& world_;
  Cluster& cluster_;
  GroupOperator* const people_;
  const Plan& plan_;
  const std::function<void()> on_loss_;
  Random random_;
  bool calm_ = false;
  TaskGroup tasks_;
};

}  // namespace gfs::sim
