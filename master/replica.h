// Replica: the five parts as every master has them, whether it leads or follows.
//
// A Leadership (leadership.h) is built on top of it for each term as the leader. Owned by Master; lives on its loop.
#pragma once

#include <functional>

#include "master/health/health_part.h"

namespace gfs::master {

struct Replica {
  Replica(LogPart::Environment environment, const Settings& settings);
  ~Replica();

  // Locks and opens the directory, and reads the log. Calls `listen` before it formats a new directory. A new member of
  // a group calls `address` to get the address to advertise.
  Task<> open(std::function<Result<>()> listen, LogPart::OwnAddress address, RaftDriver::Callbacks callbacks);
  // Starts to take part in the group. A single master is the leader from now on. `bound` is the bound control address.
  void start(bus::Address address, const bus::Address& bound);
  // Stops the services and background tasks, and waits for pending disk writes.
  Task<> stop();
  // Call it after ops were applied. Returns their events.
  std::vector<bus::Event> note_applied();

  MasterState state;
  LogPart log;
  ClusterPart cluster;
  FilesPart files;
  HealthPart health;

 private:
  // Leaves a locked directory with an identity: a new, restored, mended or existing one.
  Task<> prepare_directory(std::function<Result<>()> listen, LogPart::OwnAddress address);

  TaskGroup tasks_;
};

}  // namespace gfs::master
