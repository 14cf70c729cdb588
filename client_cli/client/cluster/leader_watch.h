// LeaderWatch: calls to a leader that fell silent go on with the next one.
//
// A stopped process keeps its connections, so a call to it would only end with its deadline. While a call is under way
// for longer than usual, the other masters are asked who leads. If another one does, the calls end with lost_link (they
// may have happened), and are repeated there. A long poll is meant to wait, so for it they are asked at most about once
// a second, and only while news is arriving, or if the poll or a ping is overdue. An idle client talks only to the leader.
//
// Owned by MasterClient; one thread.
#pragma once

#include <map>
#include <memory>
#include <vector>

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

  LeaderWatch(bus::Endpoint& endpoint, MasterGroup& masters, IdlePace pace)
      : endpoint_(endpoint), masters_(masters), pace_(pace) {}

  // A master that was alone may have got others since. Asks it from time to time, while it is used.
  void learn() {
    const Instant now = endpoint_.executor().now();
    if (now < learn_next_ || !learning_.empty()) return;
    if (learn_next_ != Instant{}) learning_.spawn(ask(masters_.leader()));
    learn_next_ = now + pace_.learn_masters;
  }

  // A call to the leader of a group begins.
  void note_call(bool long_poll) {
    if (dozing_ && !long_poll) looking_.cancel();
    if (!looking_.empty()) return;
    dozing_ = long_poll;
    looking_.spawn(look());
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
  Task<> look();
  Task<> ask(bus::Address master);
  bool needs_probes(const bus::Peer& leader) const;
  void ask_others(const bus::Peer& leader);
  // Ends the calls to `leader` if another one leads.
  Task<> ask_instead_of(bus::Peer leader, bus::Address master);

  bus::Endpoint& endpoint_;
  MasterGroup& masters_;
  const IdlePace pace_;
  Instant learn_next_{};
  Instant active_until_{};
  std::vector<std::weak_ptr<const Instant>> polls_;
  bool dozing_ = false;  // only long polls are waiting
  std::map<bus::Address, Probe> probes_;
  TaskGroup looking_, learning_, probing_;
};

}  // namespace gfs::client
