// BusyPolling: decides whether an event loop polls for its next event before it sleeps.
//
// A small request passes through seven threads or more, and most of its time goes into waking idle cores. A loop that
// polls keeps its core awake. It yields between two polls, so the threads that it is waiting for can use that core.
//
// Polling costs CPU time, and gains little where syncs dominate. So the loop polls only in the first waits after a small
// read, and only while at least half of its recent waits have ended within kWindow. An idle node does not poll, and neither
// does a node that waits for a slow disk or a distant peer.
//
// A thread that yields to a CPU-bound process waits for a whole time slice, whereas a sleeping thread would preempt that
// process when it wakes up. A slow poll therefore suspends polling. The pause doubles while slow polls are frequent.
//
// Owned by EventLoop. Pure: time is an argument.
#pragma once

#include <bitset>
#include <cstdint>

#include "base/time.h"

namespace gfs {

// A handler calls this for each read that it serves. The loop of its thread then asks whether there was a small one.
void announce_read(std::uint64_t size);
bool take_small_read();

class BusyPolling {
 public:
  static constexpr Duration kWindow = 400us;  // the loop sleeps after it has polled for this long

  bool should_poll(Instant now) const;
  void note_small_read() { waits_left_ = kWaitsPerRead; }
  // Records the time that the loop has waited for an event or a timer, whether it polled or slept.
  void note_wait(Duration waited);
  // Records one poll, including its yield.
  void note_poll(Instant begun, Instant ended);

 private:
  static constexpr int kWaitsPerRead = 4;

  int waits_left_ = 0;
  std::bitset<16> short_waits_;  // bit 0 is the latest wait
  Duration polled_{};            // since the last slow poll
  Duration pause_{};
  Instant paused_until_{};
};

}  // namespace gfs
