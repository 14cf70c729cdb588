#include "tests/sim/environment/sim_executor.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace gfs {

namespace {
constexpr WallMs kFirstWall = 1'767'225'600'000;  // 2026-01-01T00:00:00Z
// A longer queue is cleaned when most of its timers are cancelled.
constexpr std::size_t kSweptFrom = 1024;
}  // namespace

WallMs SimExecutor::wall_now() const { return kFirstWall + to_ms(now_.time_since_epoch()); }

void SimExecutor::post(Callback callback) { put(++last_sequence_, now_, std::move(callback)); }

TimerId SimExecutor::at(Instant when, Callback callback) {
  TimerId id = ++last_sequence_;
  put(id, when, std::move(callback));
  return id;
}

void SimExecutor::put(TimerId id, Instant when, Callback callback) {
  callbacks_.emplace(id, std::move(callback));
  due_.push_back({std::max(when, now_), id});
  std::ranges::push_heap(due_, std::greater());
}

void SimExecutor::cancel(TimerId timer) {
  // Destroyed only after the queue is consistent: a callback may own promises, and their destructors run coroutines.
  auto callback = callbacks_.extract(timer);
  if (callback.empty() || due_.size() < kSweptFrom || due_.size() / 2 < callbacks_.size()) return;
  std::erase_if(due_, [this](const Due& one) { return !callbacks_.contains(one.sequence); });
  std::ranges::make_heap(due_, std::greater());
}

const SimExecutor::Due* SimExecutor::next() {
  while (!due_.empty() && !callbacks_.contains(due_.front().sequence)) {
    std::ranges::pop_heap(due_, std::greater());
    due_.pop_back();
  }
  return due_.empty() ? nullptr : &due_.front();
}

void SimExecutor::run_next() {
  const Due first = due_.front();
  std::ranges::pop_heap(due_, std::greater());
  due_.pop_back();
  auto callback = callbacks_.extract(first.sequence);
  now_ = first.when;
  ++steps_;
  callback.mapped()();
}

bool SimExecutor::step() {
  if (next() == nullptr) return false;
  run_next();
  return true;
}

void SimExecutor::run_until(Instant when) {
  for (const Due* first = next(); first != nullptr && first->when <= when; first = next()) run_next();
  now_ = std::max(now_, when);
}

bool SimExecutor::run_until(const std::function<bool()>& done, Duration limit) {
  Instant last = now_ + limit;
  while (!done()) {
    const Due* first = next();
    if (first == nullptr || first->when > last) return false;
    run_next();
  }
  return true;
}

NodeExecutor::~NodeExecutor() {
  *alive_ = false;
  // Destroyed later: a callback may own promises, and their destructors run coroutines.
  if (!held_.empty()) world_.post([held = std::move(held_)] {});
}

Instant NodeExecutor::now() const {
  Duration passed = world_.now() - rate_since_world_;
  if (rate_ == 1.0) return rate_since_node_ + passed;
  return rate_since_node_ + Duration(static_cast<Duration::rep>(static_cast<double>(passed.count()) * rate_));
}

WallMs NodeExecutor::wall_now() const { return world_.wall_now() + to_ms(now() - world_.now() - up_ + wall_step_); }

void NodeExecutor::post(Callback callback) {
  world_.post([this, alive = alive_, callback = std::move(callback)]() mutable {
    if (*alive) run(0, std::move(callback));
  });
}

TimerId NodeExecutor::at(Instant when, Callback callback) {
  TimerId id = ++world_.last_sequence_;
  set_timer(id, when, std::move(callback));
  return id;
}

void NodeExecutor::cancel(TimerId timer) {
  for (auto held = held_.begin(); timer != 0 && held != held_.end(); ++held) {
    if (held->id != timer) continue;
    Callback callback = std::move(held->callback);  // destroyed last, as in SimExecutor::cancel
    held_.erase(held);
    return;
  }
  world_.cancel(timer);
}

// The clock may have been slowed since the timer was set, so it is read again before the callback runs.
void NodeExecutor::set_timer(TimerId id, Instant when, Callback callback) {
  auto ring = [this, alive = alive_, id, when, callback = std::move(callback)]() mutable {
    if (!*alive) return;
    if (now() < when) {
      set_timer(id, when, std::move(callback));
    } else {
      run(id, std::move(callback));
    }
  };
  Duration left = when - now();
  if (rate_ != 1.0 && left > Duration::zero()) {
    left = Duration(static_cast<Duration::rep>(static_cast<double>(left.count()) / rate_) + 1);
  }
  world_.put(id, world_.now() + left, std::move(ring));
}

void NodeExecutor::run(TimerId id, Callback callback) {
  if (paused_) {
    held_.push_back({id, std::move(callback)});
  } else {
    callback();
  }
}

void NodeExecutor::resume() {
  paused_ = false;
  Instant when = world_.now();
  for (std::deque<Held> held = std::exchange(held_, {}); Held & late : held) {
    const TimerId id = late.id != 0 ? late.id : ++world_.last_sequence_;
    // An instant of its own for each keeps their order. (A timer's id is older than those of callbacks posted before it
    // fired.)
    world_.put(id, when, [this, alive = alive_, id, callback = std::move(late.callback)]() mutable {
      if (*alive) run(id, std::move(callback));
    });
    when += 1ns;
  }
}

void NodeExecutor::set_rate(double rate) {
  CHECK(rate > 0, "a clock goes forward");
  rate_since_node_ = now();
  rate_since_world_ = world_.now();
  rate_ = rate;
}

}  // namespace gfs
