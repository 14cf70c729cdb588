// SimExecutor: virtual time. It runs timers and posted callbacks strictly in the order of (time, sequence), so a seed
// replays the same run. A whole simulated cluster shares one. Idle time costs nothing.
//
// NodeExecutor: the executor of one simulated node, with the node's own clocks. Callbacks of a killed node never run.
// Those of a paused node (SIGSTOP, a paused virtual machine) run late, when it continues.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"

namespace gfs {

class SimExecutor final : public Executor {
 public:
  SimExecutor() = default;

  Instant now() const override { return now_; }
  WallMs wall_now() const override;  // starts at 2026-01-01T00:00:00Z
  void post(Callback callback) override;
  TimerId at(Instant when, Callback callback) override;
  void cancel(TimerId timer) override;
  void post_from_any_thread(Callback callback) override { post(std::move(callback)); }

  // Runs the next callback; false if there is none.
  bool step();
  // Runs everything that is due until then, and sets the clock to it.
  void run_until(Instant when);
  void run_for(Duration duration) { run_until(now_ + duration); }
  // Runs until done() is true; false if nothing is left to run, or after `limit` of virtual time.
  bool run_until(const std::function<bool()>& done, Duration limit);

  // Spawns the task and runs until it has a result. For tests.
  template <class T>
  Result<T> run(Task<T> task, Duration limit = std::chrono::hours(1));

  std::uint64_t steps() const { return steps_; }

 private:
  friend class NodeExecutor;

  // The order of timers. `sequence` is the id of the timer.
  struct Due {
    Instant when;
    std::uint64_t sequence = 0;
    auto operator<=>(const Due&) const = default;
  };

  void put(TimerId id, Instant when, Callback callback);
  // The next timer that was not cancelled; null: there is none.
  const Due* next();
  void run_next();  // after next() has found it

  Instant now_{};
  std::uint64_t last_sequence_ = 0;
  std::uint64_t steps_ = 0;
  std::vector<Due> due_;  // a heap with the first one on top; cancelled ones stay in it for a while
  std::unordered_map<std::uint64_t, Callback> callbacks_;  // by number; never walked
};

template <class T>
Result<T> SimExecutor::run(Task<T> task, Duration limit) {
  std::optional<Result<T>> result;
  TaskGroup group;
  group.spawn(std::move(task), [&result](Result<T> got) { result.emplace(std::move(got)); });
  if (!run_until([&result] { return result.has_value(); }, limit)) {
    return fail(Code::deadline, "the task has no result after {} s of virtual time", to_seconds(limit));
  }
  return std::move(*result);
}

class NodeExecutor final : public Executor {
 public:
  // `up`: what its clock shows at world time 0. Each machine has started at another time, so the instants of one have
  // no meaning on another.
  explicit NodeExecutor(SimExecutor& world, Duration up = Duration::zero())
      : world_(world), up_(up), rate_since_node_(Instant{} + up), alive_(std::make_shared<bool>(true)) {}
  ~NodeExecutor() override;

  Instant now() const override;
  WallMs wall_now() const override;
  void post(Callback callback) override;
  TimerId at(Instant when, Callback callback) override;
  void cancel(TimerId timer) override;
  void post_from_any_thread(Callback callback) override { post(std::move(callback)); }

  // The node's clock runs `rate` times as fast as the world's from now on (1.0 at first).
  void set_rate(double rate);
  // Sets the wall clock forward or back. Instants do not change.
  void step_wall(Duration by) { wall_step_ += by; }

  // Stops all callbacks of the node until resume(); its clocks go on. Callbacks that are due meanwhile run then, in
  // order.
  void pause() { paused_ = true; }
  void resume();
  bool paused() const { return paused_; }

 private:
  struct Held {
    TimerId id = 0;  // 0: posted
    Callback callback;
  };

  void set_timer(TimerId id, Instant when, Callback callback);
  // Runs it now, or when the node continues.
  void run(TimerId id, Callback callback);

  SimExecutor& world_;
  const Duration up_;
  double rate_ = 1.0;
  Instant rate_since_world_{};
  Instant rate_since_node_{};
  Duration wall_step_{};
  bool paused_ = false;
  std::deque<Held> held_;
  std::shared_ptr<bool> alive_;
};

}  // namespace gfs
