// Replica: the components of every master, whether leader or follower: its directory, state, log and Raft group.
//
// A Leadership (leadership.h) is built on top of it for each term as the leader. Owned by Master; lives on its loop.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "bus/endpoint.h"
#include "bus/monitoring/node_service.h"
#include "master/cluster/keys/key_directory.h"
#include "master/cluster/masters/follower_service.h"
#include "master/cluster/servers/directory_faults.h"
#include "master/cluster/servers/server_table.h"
#include "master/files/backup/continuous/continuous_backup.h"
#include "master/files/services/log_service.h"
#include "master/files/shadow/shipping_service.h"
#include "master/files/shadow/survivor.h"
#include "master/health/web/page_history.h"
#include "master/log/checkpoint/checkpointer.h"
#include "master/log/consensus/group_survey.h"
#include "master/log/consensus/joining.h"
#include "master/log/consensus/mending.h"
#include "master/log/consensus/raft_driver.h"
#include "master/log/consensus/vote_file.h"
#include "master/log/directory_scrubber.h"
#include "master/log/events/event_log.h"
#include "master/log/events/event_shipping.h"
#include "master/log/journal/disk_watch.h"
#include "master/log/journal/log_entries.h"
#include "master/log/journal/log_reserve.h"
#include "master/log/recovery/identity.h"
#include "master/master.h"

namespace gfs::master {

struct Replica {
  struct Environment {
    Executor& executor;
    Random& random;
    bus::Bus& bus;
    Disk& disk;
  };

  Replica(Environment given, const Settings& given_settings, RaftDriver::Callbacks callbacks);
  ~Replica();

  // Locks and opens the directory, and reads the log. Calls `listen` before it formats a new directory. A new member of
  // a group calls `address` to get the address to advertise.
  Task<> open(std::function<Result<>()> listen, std::function<bus::Address(const std::string& host)> address);
  // Starts to take part in the group. A single master is the leader from now on. `bound` is the bound control address.
  void start(bus::Address address, const bus::Address& bound);
  // Stops the services and background tasks, and waits for pending disk writes.
  Task<> stop();

  // Marks the directory as that of a member of a group, which older programs refuse.
  Task<> leave_alone(std::uint64_t checkpoint);
  // Rereads the hint files. Damaged ones are then rewritten.
  Task<> reload_hints();
  std::vector<bus::Address> other_masters() const;
  bool alone() const { return group->raft().alone(); }

  // The environment.
  Environment environment;
  const Settings& settings;
  const RaftDriver::Callbacks callbacks;

  // The contents of the directory.
  std::shared_ptr<DiskLock> lock;
  Identity identity;
  MasterState state;
  LogStore log;
  CheckpointStore checkpoints;
  EventLog events;
  Checkpointer checkpointer;
  LogReserve reserve;
  DiskWatch disk_watch;
  RecentLog recent;
  VoteFile votes;
  LogEnd log_end{environment.executor, environment.disk};
  DirectoryFaults faults{environment.executor};
  ServerTable servers;
  PageHistory history;

  // The network services.
  bus::Endpoint endpoint;
  bus::NodeService node{endpoint, settings.report};
  std::unique_ptr<LogEntries> entries, entries_for_people;  // separate, so that tools do not use up the shadows' reads
  std::unique_ptr<RaftDriver> group;
  KeyDirectory keys;
  std::unique_ptr<GroupSurvey::Keys> trust;  // null: the cluster never has keys
  std::unique_ptr<GroupSurvey> survey;
  std::unique_ptr<FollowerService> following;
  std::unique_ptr<Survivor> survivor;
  std::unique_ptr<ShippingService> shipping;
  std::unique_ptr<LogService> log_service;
  EventShipping past_events{events};
  std::optional<DirectoryScrubber> scrubber;
  std::optional<ContinuousBackup> continuous_backup;
  TaskGroup tasks;

 private:
  // Housekeeping that keeps the log, checkpoints and events bounded, on followers too.
  Task<> tidy();
  Task<> format();
  Task<> restore();
  Task<> join(Newcomer newcomer);
  Task<> mend(Mending mending, std::function<bus::Address(const std::string& host)> address);
  Task<> recover();
  Task<> check_log_end(GroupPlace place, LogEnd::Position found);
  // Saves the addresses of the other masters if they have changed.
  Task<> note_masters();
  // Verifies that the group is really lost, and returns the epoch in which this master continues alone.
  Task<std::uint64_t> check_recovery(MasterId self);
  // Loads this master's id and vote. Returns nullopt if it has always been alone.
  Task<std::optional<GroupPlace>> find_place();
  Task<> lead_alone(std::optional<GroupPlace> lost, Checkpointer::Rest& rest);

  std::vector<bus::Address> noted_masters_;
};

}  // namespace gfs::master
