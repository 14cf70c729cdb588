// Replica: what a master has whether it leads or not: its directory, the state, the log and its copies, the group.
//
// Leadership (leadership.h) comes and goes on top of it. Owned by Master; lives on its loop.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "bus/endpoint.h"
#include "bus/monitoring/node_service.h"
#include "master/checkpoint/checkpointer.h"
#include "master/consensus/follower_service.h"
#include "master/consensus/group_survey.h"
#include "master/consensus/joining.h"
#include "master/consensus/mending.h"
#include "master/consensus/raft_driver.h"
#include "master/consensus/vote_file.h"
#include "master/events/event_log.h"
#include "master/events/event_shipping.h"
#include "master/journal/disk_watch.h"
#include "master/journal/log_entries.h"
#include "master/journal/log_reserve.h"
#include "master/keys/key_directory.h"
#include "master/master.h"
#include "master/recovery/identity.h"
#include "master/servers/server_table.h"
#include "master/services/log_service.h"
#include "master/shadow/shipping_service.h"
#include "master/survivor.h"
#include "master/web/page_history.h"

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

  // Locks and opens the directory, and reads the log. Before a new directory is made `listen` is called, and for a new
  // member of a group `address`: where the others reach this master.
  Task<> open(std::function<Result<>()> listen, std::function<bus::Address(const std::string& host)> address);
  // open() failed with `why`. If the directory is damaged and others have everything, it is set aside: the next open(),
  // of another Replica, fetches all from them. Else this fails with `why`.
  Task<> set_aside(Error why);
  // Takes part in the group. A master alone leads from here on.
  // `bound`: its control address, as it listens.
  void start(bus::Address address, const bus::Address& bound);
  // Flushes nothing that others need; waits for the disk.
  Task<> stop();

  // Marks the directory as that of a member of a group, which older programs refuse.
  Task<> leave_alone(std::uint64_t checkpoint);
  bool alone() const { return group->raft().alone(); }

  // The environment.
  Environment environment;
  const Settings& settings;
  const RaftDriver::Callbacks callbacks;

  // What lies in the directory.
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
  ServerTable servers;
  PageHistory history;

  // Who may ask for it.
  bus::Endpoint endpoint;
  bus::NodeService node{endpoint, settings.report};
  std::unique_ptr<LogEntries> entries, entries_for_people;  // apart, so that tools do not use up the shadows' reads
  std::unique_ptr<RaftDriver> group;
  KeyDirectory keys;
  std::unique_ptr<GroupSurvey::Keys> trust;  // null: the cluster never has keys
  std::unique_ptr<GroupSurvey> survey;
  std::unique_ptr<FollowerService> following;
  std::unique_ptr<Survivor> survivor;
  std::unique_ptr<ShippingService> shipping;
  std::unique_ptr<LogService> log_service;
  EventShipping past_events{events};
  TaskGroup tasks;

 private:
  // What a follower needs as well: its log, checkpoints and events must not grow without end.
  Task<> tidy();
  Task<> format();
  Task<> restore();
  Task<> join(Newcomer newcomer);
  Task<> mend(Mending mending, std::function<bus::Address(const std::string& host)> address);
  Task<> recover();
  // Writes down who the others are, if that has changed.
  Task<> note_masters();
  // The epoch in which this master goes on alone, if the group is really lost.
  Task<std::uint64_t> check_recovery(MasterId self);
  // This master's place in its group; nothing if it never had another one.
  Task<std::optional<GroupPlace>> find_place();
  Task<> lead_alone(std::optional<GroupPlace> lost, Checkpointer::Rest& rest);

  std::vector<bus::Address> noted_masters_;
};

}  // namespace gfs::master
