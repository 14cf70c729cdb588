#include "base/runtime/task_group.h"

#include "base/scope_exit.h"

namespace gfs {

Task<> TaskGroup::idle() {
  while (!tasks_.empty()) {
    Future<void> told = idle_waiters_.emplace_back().future();
    co_await std::move(told);
  }
}

void TaskGroup::tell_idle() {
  std::vector<Promise<void>> waiters = std::move(idle_waiters_);
  idle_waiters_.clear();
  for (Promise<void>& waiter : waiters) waiter.set({});
}

void Semaphore::State::hand_out() {
  while (!waiting.empty()) {
    auto first = waiting.begin();
    if (first->second.first > available) return;
    available -= first->second.first;
    Promise<void> who = std::move(first->second.second);
    waiting.erase(first);
    who.set({});
  }
}

void Semaphore::Held::release() {
  if (!state_) return;
  std::shared_ptr<State> state = std::move(state_);
  state->available += std::exchange(amount_, 0);
  state->hand_out();
}

Task<Semaphore::Held> Semaphore::take(std::uint64_t amount) {
  std::shared_ptr<State> state = state_;
  if (state->waiting.empty() && state->available >= amount) {
    state->available -= amount;
    co_return Held(state, amount);
  }
  // If cancelled before it is resumed, this task gives up its place in the queue; afterwards, the amount.
  const std::uint64_t ticket = ++state->last_ticket;
  bool kept = false;
  const ScopeExit leave([&] {
    if (kept) return;
    if (state->waiting.erase(ticket) == 0) state->available += amount;
    state->hand_out();
  });
  Promise<void> promise;
  Future<void> turn = promise.future();
  state->waiting.emplace(ticket, std::pair{amount, std::move(promise)});
  co_await std::move(turn);
  kept = true;
  co_return Held(state, amount);
}

}  // namespace gfs
