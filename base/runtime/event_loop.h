// EventLoop: the real Executor. It has epoll for file descriptors, a heap of timers, and a queue with an eventfd,
// through which other threads (disk workers) post their results.
//
// run() makes the calling thread the loop's thread until stop(). Sources that are no plain level-triggered descriptors
// (ZeroMQ's edge-triggered ZMQ_FD) add a hook that runs before every sleep.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "base/monitoring/latencies.h"
#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"

namespace gfs {

class EventLoop final : public Executor {
 public:
  EventLoop();
  ~EventLoop() override;

  Instant now() const override;  // CLOCK_BOOTTIME
  WallMs wall_now() const override;
  Duration wall_ahead() const override;
  void post(Callback callback) override;
  TimerId at(Instant when, Callback callback) override;
  void cancel(TimerId timer) override;
  void post_from_any_thread(Callback callback) override;

  // Runs until stop(); may be run again.
  void run();
  // From any thread, signal handlers included.
  void stop();

  // Lets the loop poll for a moment before it sleeps, while small reads follow each other closely (busy_polling.h). This
  // trades CPU time for latency, so it is for daemons and not for loops inside an application. No effect on one core.
  void allow_busy_polling();

  // Calls `readable` when the descriptor is readable (level-triggered, unless `edge_triggered`).
  using WatchId = std::uint64_t;
  WatchId watch(int descriptor, bool edge_triggered, std::function<void()> readable);
  void unwatch(WatchId watch);

  // Runs `work` before every sleep, and again until it returns false. True: it did something, or must run again soon.
  using HookId = std::uint64_t;
  HookId before_sleep(std::function<bool()> work);
  void remove_hook(HookId hook);

  // The longest time between two readings of the clock since the last call: how late other callbacks were.
  Duration take_longest_stall();
  // How often that was longer than this, since the start.
  struct Stalls {
    std::uint64_t over_50ms = 0, over_1s = 0;
    Latencies turns;  // all of them
  };
  Stalls stalls() const;
  // Called after each stall of more than 50 ms, with what took most of that time. On the loop's thread.
  void on_stall(std::function<void(Duration, const std::string& what)> observer);

  // Spawns the task and runs the loop until it has a result; cancelled if the loop is stopped first. For tests and
  // main().
  template <class T>
  Result<T> run(Task<T> task);

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

template <class T>
Result<T> EventLoop::run(Task<T> task) {
  std::optional<Result<T>> result;
  bool running = false;
  TaskGroup group;
  group.spawn(std::move(task), [this, &result, &running](Result<T> given) {
    result.emplace(std::move(given));
    if (running) stop();
  });
  running = true;
  if (!result) run();
  if (!result) return fail(Code::cancelled, "the loop was stopped before the task had a result");
  return std::move(*result);
}

}  // namespace gfs
