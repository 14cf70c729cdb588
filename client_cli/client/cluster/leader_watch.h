// LeaderWatch: fails calls over to the new leader when the old leader stops responding.
//
// A paused process keeps its connections open, so a call to it would wait until its deadline. When a call takes longer
// than usual, this class asks the other masters for the current leader. If that has changed, the calls fail with
// lost_link (outcome unknown), and are retried at the new leader. For long polls it checks only about once a second,
// and only while news is arriving, or if the poll or a ping is overdue. So an idle client talks only to the leader.
//
// Owned by MasterClient; one thread.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "base/runtime/scoped_timer.h"
#include "base/runtime/task_group.h"
#include "bus/adaptive_timeout.h"
#include "bus/endpoint.h"
#include "client_cli/client/cluster/idle_pace.h"
#include "client_cli/client/cluster/master_group.h"

namespace gfs::client {

class LeaderWatch {
 public:
  static constexpr Duration kPatience = 100ms, kAgain = 20ms, kAgainMax = 2s;
  static constexpr Duration kLongPollLook = 1500ms, kAnswerTime = 200ms, kAnswerTimeMax = 5s;
  static constexpr Duration kLook = 50ms;

  // `learned` is called after each reply that may have added masters.
  LeaderWatch(bus::Endpoint& endpoint, MasterGroup& masters, IdlePace pace, std::function<void()> learned)
      : endpoint_(endpoint), masters_(masters), pace_(pace), learned_(std::move(learned)) {}

  // Called for each call. Asks from time to time whether masters have joined, also after the last call.
  void learn();

  // Called when a call to the leader of a group starts.
  void note_call(bool long_poll) {
    if (only_long_polls_ && !long_poll) watching_.cancel();
    if (!watching_.empty()) return;
    only_long_polls_ = long_poll;
    watching_.spawn(watch_calls());
  }

  // The time at which a long poll ends without news. The caller holds it until the poll has ended.
  using Poll = std::shared_ptr<const Instant>;
  Poll begin_poll(Duration wait);
  void note_answered(const Poll& poll);

 private:
  struct Probe {
    bus::AdaptiveTimeout timeout{kAnswerTime, kAnswerTimeMax};
    bool running = false;
    int failed = 0;
    Instant next{};
  };

  // Runs while there are calls.
  Task<> watch_calls();
  void learn_when_idle();
  Task<> ask(bus::Address master, Duration at_least = {});
  bool needs_probes(const bus::Peer& leader) const;
  void probe_followers(const bus::Peer& leader);
  // Queries `master`, and fails the calls to `leader` if the leader has changed.
  Task<> probe_for_new_leader(bus::Peer leader, bus::Address master);

  bus::Endpoint& endpoint_;
  MasterGroup& masters_;
  const IdlePace pace_;
  const std::function<void()> learned_;
  Instant learn_next_{};
  std::optional<ScopedTimer> idle_;
  Instant active_until_{};
  std::vector<std::weak_ptr<const Instant>> polls_;
  bool only_long_polls_ = false;
  std::map<bus::Address, Probe> probes_;
  TaskGroup watching_, learning_, probing_;
};

}  // namespace gfs::client
