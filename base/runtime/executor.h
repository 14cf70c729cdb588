// Executor: the single thread of a node, and its clock.
//
// All decisions of a node are made in callbacks and coroutines that its executor runs one at a time, so they need no
// mutexes. Real: EventLoop (base/runtime/event_loop.h). Simulated: SimExecutor (tests/sim/environment/sim_executor.h), where a
// whole cluster shares one thread and virtual time.
//
// All methods are for the executor's own thread, except post_from_any_thread.
#pragma once

#include <cstdint>
#include <functional>

#include "base/runtime/task.h"
#include "base/time.h"

namespace gfs {

using Callback = std::move_only_function<void()>;

// Identifies a timer; 0 is never one.
using TimerId = std::uint64_t;

class Executor {
 public:
  virtual ~Executor() = default;

  virtual Instant now() const = 0;
  virtual WallMs wall_now() const = 0;
  // What to add to an Instant for the time since 1970.
  virtual Duration wall_ahead() const { return std::chrono::milliseconds(wall_now()) - now().time_since_epoch(); }

  // Runs the callback soon, after those posted before, never inside this call.
  virtual void post(Callback callback) = 0;
  // Runs the callback at `when`. Timers for the same instant run in the order in which they were set.
  virtual TimerId at(Instant when, Callback callback) = 0;
  // Does nothing if the timer has run or was cancelled.
  virtual void cancel(TimerId timer) = 0;
  // As post(), from any thread: workers return their results with it. Callable until the executor is destroyed.
  virtual void post_from_any_thread(Callback callback) = 0;

  TimerId after(Duration delay, Callback callback) { return at(now() + delay, std::move(callback)); }

  // co_await executor.sleep(1s). Destroying the waiting task cancels the timer's effect.
  Future<void> sleep(Duration delay) { return sleep_until(now() + delay); }
  Future<void> sleep_until(Instant when) {
    Promise<void> promise;
    Future<void> future = promise.future();
    at(when, [promise = std::move(promise)]() mutable { promise.set({}); });
    return future;
  }
};

}  // namespace gfs
