// SimDevice: the speed of a simulated disk, and the queue in front of it. Several SimDisks can share one device, as the
// directories of a master and a chunkserver do.
//
// Each process has four operations in progress, like the workers of a PosixDisk, and its other operations wait in order.
// The operations in progress take turns at the device, 256 KiB at a time. A sync ends with a flush, which also serves
// the other syncs that were waiting for one when it began.
//
// One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <memory>

#include "tests/sim/environment/sim_executor.h"

namespace gfs {

class SimDevice : public std::enable_shared_from_this<SimDevice> {
 public:
  struct Speed {
    std::uint64_t rate = 0;    // bytes per second, for reads and writes together; 0: bytes cost nothing
    Duration per_operation{};  // for each operation that transfers bytes
    Duration per_sync{};       // for each flush
    bool operator==(const Speed&) const = default;
  };
  // An operation that the page cache serves has no bytes, and only waits for a worker.
  struct Request {
    std::uint64_t bytes = 0;
    bool flush = false;
    Callback done;  // must not call the device
  };
  // The operations of one process.
  struct Queue {
    std::deque<Request> waiting;
    unsigned in_progress = 0;
  };

  // Create it with std::make_shared.
  explicit SimDevice(SimExecutor& world) : world_(world) {}

  // The request may be done within this call.
  void submit(const std::shared_ptr<Queue>& queue, Request request);

  // Applies from the next turn on, also to queued operations.
  void set_speed(Speed speed) { speed_ = speed; }
  // No operation completes between these two calls.
  void hang() { hung_ = true; }
  void release();

 private:
  struct Operation {
    std::shared_ptr<Queue> queue;
    Request request;
    bool begun = false;
  };

  void admit(const std::shared_ptr<Queue>& queue);
  void begin_turn();
  void end_turn();

  SimExecutor& world_;
  Speed speed_;
  bool hung_ = false;
  bool turn_runs_ = false;
  std::list<Operation> serving_;  // in the current turn
  std::list<Operation> ready_;    // in the order of their next turns
};

}  // namespace gfs
