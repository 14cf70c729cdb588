// RaftDriver: gives the algorithm (master/log/consensus/raft/raft.h) a disk, a network and a clock, and its log to the journal.
//
//   durable     the entry is on this disk
//   committed   a majority of the voters has it: no failure undoes it
//   applied     it is in the state; never before it is both
//
// On the leader, the journal appends ops here and applies them. On a follower, the driver applies them. An op is
// acknowledged only once it is committed, so the next leader has it. Several entries share one write and one sync.
//
// A single master only writes its log, and sends no messages.
//
// The leader transfers the leadership if its disk is slow or the only full one, or if most chunkservers cannot reach it. A follower
// that is far behind fetches a checkpoint, after which the master reopens its directory.
//
// Owned by Replica; lives on its loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/runtime/heap_meter.h"
#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/cluster/masters.h"
#include "bus/messages/cluster/shadow_master.h"
#include "master/log/checkpoint/checkpointer.h"
#include "master/log/consensus/catch_up.h"
#include "master/log/consensus/follower_progress.h"
#include "master/log/consensus/log_end.h"
#include "master/log/consensus/raft/raft.h"
#include "master/log/consensus/raft/timing.h"
#include "master/log/consensus/vote_file.h"
#include "master/log/consensus/witnesses.h"
#include "master/log/events/event_log.h"
#include "master/log/journal/disk_watch.h"
#include "master/log/journal/log_entries.h"
#include "master/log/journal/log_reserve.h"
#include "master/log/journal/op_log.h"

namespace gfs::master {

class RaftDriver final : public OpLog {
 public:
  struct Settings {
    ClusterId cluster;
    std::uint64_t epoch = 1;
    bus::Address address;  // the address that this master advertises to the others
    raft::Settings raft;
    Duration election_limit = 10s;  // the upper bound of the adaptive election timeout
    Duration servers_heard = 4s;    // a chunkserver that has been silent for longer cannot reach this master
    std::function<HeapUse()> measure_heap = {};  // may be empty
  };
  // The components that the driver uses. They must outlive it.
  struct Parts {
    bus::Endpoint& endpoint;
    VoteFile& votes;
    LogStore& log;
    MasterState& state;
    RecentLog& recent;
    LogEntries& entries;
    CheckpointStore& checkpoints;
    EventLog& events;
    Disk& disk;
    const DiskWatch& disk_watch;
    LogEnd& log_end;
    LogReserve& reserve;
  };
  struct Callbacks {
    // Runs in a separate loop iteration; with true, all committed entries are applied.
    std::function<void(bool leads)> lead;
    std::function<void()> applied;  // a follower has applied entries
    std::function<void()> reopen;   // a checkpoint was fetched, so the directory must be reopened
    std::function<void(Error)> fatal;
  };

  // Create the driver after reading the log. `place` is nullopt for a master that has always been alone. `rest` is the
  // part of the log that has not been applied.
  RaftDriver(Parts parts, Settings settings, Callbacks callbacks, std::optional<GroupPlace> place,
             Checkpointer::Rest rest);
  ~RaftDriver() override;

  void serve();
  void start();
  // No more elections and messages. Returns when nothing is being written.
  Task<> stop();

  Task<std::uint64_t> append(std::vector<std::string> ops) override;
  Task<> mark() override;
  std::uint64_t last_index() const override { return raft_.last(); }

  const raft::Raft& raft() const { return raft_; }
  bool leads() const { return phase_ == Phase::leading; }
  // It takes no further part in the group: it is stopping, superseded or diverged.
  bool stopped() const { return stopped_; }
  // Returns the address of a master, or an empty address if it is unknown.
  bus::Address address_of(MasterId master) const;
  // The second address of a master that has lately gone back and forth between two, as a copy of its directory on another
  // machine does. Empty: there is none.
  bus::Address other_address_of(MasterId master) const;
  bus::Address leader() const { return address_of(raft_.leader()); }
  // When this process first knew of a leader, which may be itself.
  Instant led_since() const { return led_since_.value_or(now()); }
  void set_address(bus::Address address) { settings_.address = std::move(address); }
  // Call this before the first op that adds a member. New members start from this checkpoint.
  Task<> leave_alone(std::uint64_t checkpoint);
  // Fails like Raft::hand_over().
  Result<> hand_over(MasterId to);
  const FollowerProgress& followers() const { return followers_; }
  // This master's use, and the lowest limit of the members that it has heard from.
  HeapUse heap() const;
  // The log entry at an index after the applied ones; null if there is none. A mark is empty.
  const std::string* unapplied(std::uint64_t index) const {
    return index >= tail_begin_ && index <= tail_end() ? &entry(index) : nullptr;
  }
  void note_checkpoint(std::uint64_t index);
  // This master leads with a majority that answers, or has applied what its leader had committed a moment ago.
  bool current() const;
  // How long a message to another master and its answer may take, with a sync at each end.
  Duration round() const { return timing_.round(now()); }

  // The interface for GroupSurvey. This master does not campaign before allow_elections().
  std::uint64_t epoch() const { return settings_.epoch; }
  void allow_elections() { surveyed_ = true; }
  void note_address(MasterId master, const bus::Address& address);
  // If that epoch is newer, this master notes on its disk that it is superseded, and ends.
  void note_epoch(std::uint64_t epoch, const std::string& witness);
  // The same for a master that leads alone, although other masters have joined it since.
  void note_outgrown();
  void note_witness(ServerId server, const bus::LogPosition& seen);
  // The same from a message that the server sent of its own accord.
  void note_visit(ServerId server, const bus::LogPosition& seen);
  void note_heard(ServerId server);
  const Witnesses& witnesses() const { return witnesses_; }
  // refused: a chunkserver has seen entries that this log lacks, and has said so for at least `lasting`.
  Result<> check_complete(Duration lasting = {}) const;

  Task<bus::Done> hear(bus::GroupMessage message, bus::Caller caller);

 private:
  enum class Phase : std::uint8_t { following, leading, ending };
  struct Batch {
    std::uint64_t term = 0;
    std::vector<std::string> ops;
  };
  struct Appending {
    std::uint64_t last = 0;
    Promise<void> done;
  };

  Executor& executor() const { return parts_.endpoint.executor(); }
  Instant now() const { return executor().now(); }
  std::uint64_t tail_end() const { return tail_begin_ + tail_.size() - 1; }
  const std::string& entry(std::uint64_t index) const;
  void align();
  // Acts on the algorithm's outputs. Call it after anything that may have changed the algorithm's state.
  void turn();
  void tick();
  Duration busy_tick() const { return settings_.raft.heartbeat / 3; }
  // An idle leader ticks, and therefore sends heartbeats, only every kChoreStep. A follower ticks when it gets a
  // message, and by its timer once a heartbeat is overdue.
  void schedule_tick();
  void note_busy();
  void update_slack();
  void update_leadership();
  void send(const raft::Message& message, std::vector<std::uint32_t> sizes = {}, std::string entries = {});
  void send_entries();
  void send_entries(MasterId to);
  Task<> send_older(MasterId to, std::uint64_t first);
  void begin_write();
  void note_written(std::uint64_t count);
  Task<> write(raft::Raft::Write write, std::vector<Batch> batches);
  Task<> write_batch(Batch batch);
  Task<> wait_for_space();
  DiskFill disk_fill() const;
  LogEnd::Position position_at(std::uint64_t index) const;
  Task<std::uint64_t> sync_to_log(const std::vector<std::string>* ops);
  Task<> apply_committed();
  bool may_apply() const;
  Task<> fetch(raft::Raft::Checkpoint wanted);
  void watch_disk();
  void watch_space();
  void watch_servers();
  void watch_progress();
  // Notes whether this process has stalled since the last call.
  void watch_loop();
  void measure(const raft::Message& message);
  void transfer_leadership(MasterId heir);
  void end_with(Error error);
  Task<> end_superseded(Error why, std::uint64_t epoch);

  const Parts parts_;
  Settings settings_;
  const Callbacks callbacks_;

  // State.
  raft::Raft raft_;
  raft::Timing timing_{settings_.raft, settings_.election_limit};
  Witnesses witnesses_{raft_, settings_.epoch, settings_.servers_heard};
  std::uint64_t counted_term_ = raft_.term();
  std::uint64_t elections_ = 0;  // since the group last had a working leader
  Instant ran_{}, stalled_{};    // when this loop last ran, and last resumed after a long stall
  Instant ticked_{}, tick_due_{}, busy_until_{};
  std::pair<std::uint64_t, Instant> leader_heard_;  // its term, and when
  FollowerProgress followers_{executor(), raft_, timing_, settings_.raft.election_max};
  std::optional<CatchUp> applied_;  // while it follows
  std::uint32_t servers_heard_ = 0;
  std::map<MasterId, std::uint64_t> memory_mib_;  // of the other members
  Instant servers_counted_{};
  std::optional<Instant> cut_off_since_;  // a follower hears from far more chunkservers
  std::optional<Instant> overtaken_;      // a follower has the entries that are being written here
  bool surveyed_ = false;
  std::uint64_t tail_begin_ = 1;
  std::deque<std::string> tail_;                // the entries that are not applied yet
  std::map<MasterId, bus::Address> addresses_;  // learned from their messages
  struct Move {
    bus::Address from;
    Instant at{};
    unsigned returns = 0;  // to the previous address, in quick succession
  };
  std::map<MasterId, Move> moves_;  // the latest one of each member
  Phase phase_ = Phase::following;
  std::uint64_t lead_term_ = 0;
  MasterId last_leader_;
  std::optional<Instant> led_since_;
  std::optional<Appending> appending_;
  bool writing_ = false, applying_ = false, fetching_ = false, installing_ = false, stopped_ = false;
  bool disk_full_ = false;
  bool reserve_needed_ = false;  // as the leader says
  Instant write_began_{};
  std::optional<Instant> last_transfer_;
  std::set<MasterId> reading_;  // followers for whom older entries are being read
  std::map<MasterId, std::shared_ptr<EntryReader>> readers_;
  TimerId timer_ = 0, change_ = 0, end_ = 0;
  TaskGroup group_;
};

}  // namespace gfs::master
