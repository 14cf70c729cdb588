// LogPart: owns everything that makes changes durable: the data directory, the log and the Raft group. It also owns the
// master's endpoint, because no lower part uses the network.
//
// Owned by Replica, and its Leader by Leadership; lives on their loop.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/cluster/directory_fault.h"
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
#include "master/log/journal/journal.h"
#include "master/log/journal/log_entries.h"
#include "master/log/journal/log_reserve.h"
#include "master/log/recovery/identity.h"
#include "master/settings.h"

namespace gfs::master {

struct LogPart {
  struct Environment {
    Executor& executor;
    Random& random;
    bus::Bus& bus;
    Disk& disk;
  };
  // What recover() needs from the higher parts.
  struct Recovery {
    // Verifies that the group is really lost, and returns the lowest epoch in which this master may continue alone.
    std::function<Task<std::uint64_t>(MasterId self)> check_group_is_lost;
    std::function<void()> on_new_epoch;
  };
  // Returns the address to advertise, given this machine's host.
  using OwnAddress = std::function<bus::Address(const std::string& host)>;

  // The pieces that exist only during a term as the leader.
  struct Leader {
    Leader(LogPart& given, std::function<void(Error)> fatal);

    LogPart& part;
    MemoryGuard memory;
    Journal journal;
  };

  LogPart(Environment environment, const Settings& given_settings, MasterState& given_state);

  // These need `lock`. Afterwards, `identity` is that of the directory; call open_existing() after mend().
  Task<> format();
  Task<> join(OwnAddress address);
  Task<> mend(Mending mending, OwnAddress address);
  Task<> open_existing();
  // Loads the state, replays the log, and creates `group`.
  Task<> recover(RaftDriver::Callbacks callbacks, Recovery recovery);

  // `address` is the one to advertise.
  void serve(bus::Address address);
  // Starts the background loops, and takes part in the group.
  void start(TaskGroup& tasks);
  // Stops the endpoint, and waits for pending disk writes. Stop `group` and cancel the loops first.
  Task<> stop();

  // Marks the directory as that of a member of a group.
  Task<> leave_alone(std::uint64_t checkpoint);
  // Rereads the hint files. Damaged ones are then rewritten.
  Task<> reload_hints();
  std::vector<bus::Address> other_masters() const;
  bool alone() const { return group->raft().alone(); }
  // Tells all masters, including this one, of a fault of this master's directory or backup.
  Task<> report_fault(bus::ReportDirectoryFault fault);

  Executor& executor;
  Random& random;
  Disk& disk;
  const Settings& settings;
  MasterState& state;
  std::function<Task<bus::Done>(bus::ReportDirectoryFault)> on_fault;  // set before start()

  // The contents of the directory.
  std::shared_ptr<DiskLock> lock;
  Identity identity;
  LogStore store;
  CheckpointStore checkpoints;
  EventLog events;
  Checkpointer checkpointer;
  LogReserve reserve;
  DiskWatch disk_watch;
  RecentLog recent;
  VoteFile votes;
  LogEnd log_end;

  // The endpoint, and the pieces that use it.
  bus::Endpoint endpoint;
  std::unique_ptr<LogEntries> entries;
  std::unique_ptr<RaftDriver> group;         // null before recover()
  std::unique_ptr<GroupSurvey::Keys> trust;  // null: the cluster never has keys
  std::unique_ptr<GroupSurvey> survey;       // null before serve()

 private:
  Task<> join_as(Newcomer newcomer);
  // Loads this master's id and vote. Returns nullopt if it has always been alone.
  Task<std::optional<GroupPlace>> find_place();
  Task<> check_log_end(GroupPlace place, LogEnd::Position found);
  Task<> lead_alone(std::optional<GroupPlace> lost, Checkpointer::Rest& rest, const Recovery& recovery);
  // Housekeeping that keeps the log, checkpoints and events bounded, on followers too.
  Task<> tidy();
  // Saves the addresses of the other masters if they have changed.
  Task<> note_masters();

  EventShipping past_events_{events};
  std::optional<DirectoryScrubber> scrubber_;
  std::vector<bus::Address> noted_masters_;
};

}  // namespace gfs::master
