#include "client_cli/mirror/state/throttle.h"

#include <algorithm>

#include "client_cli/mirror/state/names.h"

namespace gfs::mirror {

// One task of each kind pays at a time, in small amounts, so the two kinds alternate.
Task<> Throttle::pay(Traffic traffic, std::uint64_t bytes) {
  constexpr std::uint64_t kPaymentsPerSecond = 10;
  if (rate_ == 0) co_return;
  Semaphore& turn = traffic == Traffic::logs ? logs_turn_ : files_turn_;
  while (bytes > 0) {
    const Semaphore::Held held = co_await turn.take(1);
    const std::uint64_t amount = std::min(bytes, rate_ / kPaymentsPerSecond + 1);
    bytes -= amount;
    const std::chrono::duration<double> cost(static_cast<double>(amount) / static_cast<double>(rate_));
    const Instant credit = executor_.now() - 100ms;  // makes up for late timers
    paid_until_ = std::max(paid_until_, credit) + std::chrono::duration_cast<Duration>(cost);
    if (paid_until_ > executor_.now()) co_await executor_.sleep_until(paid_until_);
  }
}

Throttle::Slot::Slot(Throttle& throttle, std::uint64_t bytes) : throttle_(throttle), bytes_(bytes) {
  throttle_.in_flight_ += bytes_;
}

Throttle::Slot::~Slot() {
  throttle_.in_flight_ -= bytes_;
  throttle_.executor_.post([room = throttle_.room_] { room->tell(); });  // not now: a cancellation may be in progress
}

void Throttle::Slot::acknowledged(Duration took) const {
  constexpr std::uint64_t kSmallestWindow = 256 << 10, kLargestWindow = 4 << 20;
  constexpr Duration kShortQueue = 150ms, kLongQueue = 400ms;
  throttle_.fastest_ = std::min(throttle_.fastest_, took);
  const Duration queued = took - throttle_.fastest_;
  std::uint64_t& window = throttle_.window_;
  if (queued < kShortQueue) window = std::min(kLargestWindow, window + bytes_ / 4);
  if (queued > kLongQueue) window = std::max(kSmallestWindow, window - std::min(window, bytes_ / 2));
}

Task<std::unique_ptr<Throttle::Slot>> Throttle::reserve(std::uint64_t bytes) {
  co_await pay(Traffic::files, bytes);
  const Semaphore::Held turn = co_await window_turn_.take(1);
  while (in_flight_ > 0 && in_flight_ + bytes > window_) co_await room_->wait();
  co_return std::make_unique<Slot>(*this, bytes);
}

std::uint64_t Throttle::piece() const {
  const std::uint64_t most = rate_ == 0 ? window_ / 4 : std::min(window_, rate_) / 4;
  return std::max(Content::kBlock, most / Content::kBlock * Content::kBlock);
}

}  // namespace gfs::mirror
