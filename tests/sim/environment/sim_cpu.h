// SimCpu: the processor of a simulated node, which spends time on each message that the node sends or receives.
//
// It handles one message at a time and never interrupts it. Each connection has its own queue, and the queues get equal
// shares of the time, as the sockets of an event loop do. A heartbeat therefore waits for the large message in progress,
// but not for the backlog of other connections.
//
// The world must not run after the SimCpu has been destroyed. One thread.
#pragma once

#include <cstdint>
#include <map>

#include "tests/sim/environment/sim_executor.h"

namespace gfs {

class SimCpu {
 public:
  struct Speed {
    std::uint64_t rate = 0;  // bytes per second; 0: bytes cost nothing
    Duration per_message{};
  };
  // The messages of one queue are handled in order.
  struct Queue {
    Duration finish{};  // of its last message, on the scale of `served_`
  };

  SimCpu(SimExecutor& world, Speed speed) : world_(world), speed_(speed) {}
  SimCpu(const SimCpu&) = delete;
  SimCpu& operator=(const SimCpu&) = delete;

  // Calls `done` when the message has been handled.
  void handle(Queue& queue, std::size_t size, Callback done);
  // Whether a message would take no time, so that the caller can skip handle().
  bool is_instant() const { return !busy_ && speed_.rate == 0 && speed_.per_message == Duration::zero(); }
  // Applies to the messages that are queued from now on.
  void set_speed(Speed speed) { speed_ = speed; }

 private:
  struct Job {
    Duration cost{};
    Callback done;
  };

  void start_next();

  SimExecutor& world_;
  Speed speed_;
  bool busy_ = false;
  Duration served_{};                  // the time that a queue would have got if it had never been empty
  std::multimap<Duration, Job> jobs_;  // by Queue::finish
};

}  // namespace gfs
