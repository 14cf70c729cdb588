// BusyPolling: decides whether an event loop polls for its next event before it sleeps.
//
// A small request passes through seven threads or more, and most of its time goes into waking idle cores. A loop that
// polls keeps its core awake. It yields between two polls, so the threads that it is waiting for can use that core.
//
// Polling costs CPU time, so the loop polls only while at least half of its recent waits have ended within kWindow. An
// idle node does not poll, and neither does a node that waits for a slow disk or a distant peer.
//
// A thread that yields to a CPU-bound process waits for a whole time slice, whereas a sleeping thread would preempt that
// process when it wakes up. A slow poll therefore suspends polling. The pause doubles while slow polls are frequent.
//
// Owned by EventLoop. Pure: time is an argument.
#pragma once

#include <bitset>

#include "base/time.h"

namespace gfs {

class BusyPolling {
 public:
  static constexpr Duration kWindow = 400us;  // the loop sleeps after it has polled for this long

  bool should_poll(Instant now) const;
  // Records the time that the loop has waited for an event or a timer, whether it polled or slept.
  void note_wait(Duration waited);
  // Records one poll, including its yield.
  void note_poll(Instant begun, Instant ended);

 private:
  std::bitset<16> short_waits_;  // bit 0 is the latest wait
  Duration polled_{};            // since the last slow poll
  Duration pause_{};
  Instant paused_until_{};
};

}  // namespace gfs
