// MountFaults: injects the plan's faults into the cluster, the network and the mounts, and ends each after a while.
#pragma once

#include "tests/sim/mount/mount_process.h"

namespace gfs::sim::mounts {

class MountFaults {
 public:
  MountFaults(Scene& scene, Mounts& mounts) : scene_(scene), mounts_(mounts), random_(scene.plan.seed + 0xfa17) {}

  // Returns when the plan's time is over and all faults have ended.
  Task<> run();
  void cancel() { faults_.cancel(); }
  // Evicts the sessions that dead mounts have left, as an operator would.
  Task<> evict_dead();
  std::string counts() const;

  std::function<void(int number)> start_mount;
  std::function<void()> restart_client;  // ends whatever the ordinary client is doing

 private:
  bus::SimNetwork::Odds observe(const std::string& from, const std::string& to, const bus::Frames& frames);
  Task<> strike(std::string kind);
  Task<> crash_master(bool power, Duration time);
  Task<> crash_chunkserver(int number, bool power, Duration time);
  Task<> crash_mount(int number, Duration time);
  Task<> black_out();
  Task<> pause(Duration time);
  // Waits until shortly after the next notification, so that a fault hits the work that it announces.
  Task<> wait_for(WaitList<>& moment, Duration shortly);
  Task<> partition(bool isolates_mount, Duration time);
  int any_master();
  int any_mount();
  std::vector<std::string> servers() const;

  Scene& scene_;
  Mounts& mounts_;
  Random random_;
  bool calm_ = false;
  std::map<std::string, int> struck_;
  TaskGroup faults_;
};

}  // namespace gfs::sim::mounts
