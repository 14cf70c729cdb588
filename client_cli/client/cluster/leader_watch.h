// LeaderWatch: calls to a leader that fell silent go on with the next one.
//
// A stopped process keeps its connections, so a call to it would only end with its deadline. While a call is under way
// for longer than usual, the other masters are asked who leads. If another one does, the calls end with lost_link (they
// may have happened), and are repeated there. A long poll is meant to wait, so for it they are asked only about once a
// second: a thousand subscribers must not keep the followers busy.
//
// Owned by MasterClient; one thread.
#pragma once

#include <map>

#include "base/runtime/task_group.h"
#include "bus/adaptive_timeout.h"
#include "bus/endpoint.h"
#include "client_cli/client/cluster/master_group.h"

namespace gfs::client {

class LeaderWatch {
 public:
  static constexpr Duration kPatience = 100ms, kAgain = 20ms, kAgainMax = 2s, kLearn = 30s;
  static constexpr Duration kLongPollLook = 1500ms, kAnswerTime = 200ms, kAnswerTimeMax = 5s;
  static constexpr Duration kLook = 50ms;

  LeaderWatch(bus::Endpoint& endpoint, MasterGroup& masters) : endpoint_(endpoint), masters_(masters) {}

  // A master that was alone may have got others since. Asks it from time to time, while it is used.
  void learn() {
    const Instant now = endpoint_.executor().now();
    if (now < learn_next_ || !learning_.empty()) return;
    if (learn_next_ != Instant{}) learning_.spawn(ask(masters_.leader()));
    learn_next_ = now + kLearn;
  }

  // A call to the leader of a group begins.
  void note_call(bool long_poll) {
    if (dozing_ && !long_poll) looking_.cancel();
    if (!looking_.empty()) return;
    dozing_ = long_poll;
    looking_.spawn(look());
  }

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
  void ask_others(const bus::Peer& leader);
  // Ends the calls to `leader` if another one leads.
  Task<> ask_instead_of(bus::Peer leader, bus::Address master);

  bus::Endpoint& endpoint_;
  MasterGroup& masters_;
  Instant learn_next_{};
  bool dozing_ = false;  // only long polls are waiting
  std::map<bus::Address, Probe> probes_;
  TaskGroup looking_, learning_, probing_;
};

}  // namespace gfs::client
