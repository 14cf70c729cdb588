#include "bus/zmq/lent_bytes.h"

#include <utility>

namespace gfs::bus {

namespace {

// Twice the read-ahead of one file, so that ZeroMQ has data to send until the loop of a busy machine wakes up.
constexpr std::size_t kHeldMax = 8 << 20;

// A connection counts as slow if a frame takes longer than this to send, including its time in the queue.
constexpr Duration kSlow = 250ms;

}  // namespace

struct LentBytes::Loan {
  std::shared_ptr<LentBytes> lender;
  Bytes bytes;
  std::chrono::steady_clock::time_point since = std::chrono::steady_clock::now();

  Loan(std::shared_ptr<LentBytes> from, Bytes lent) : lender(std::move(from)), bytes(std::move(lent)) {}
  Loan(const Loan&) = delete;
  Loan& operator=(const Loan&) = delete;
  ~Loan() { lender->returned(bytes.size(), std::chrono::steady_clock::now() - since); }
};

void LentBytes::release() {
  const std::lock_guard lock(mutex_);
  loop_ = nullptr;
  room_ = {};
}

Bytes LentBytes::lend(const Bytes& bytes) {
  auto loan = std::make_shared<const Loan>(shared_from_this(), bytes);
  const std::lock_guard lock(mutex_);
  held_ += bytes.size();
  return Bytes(std::move(loan), bytes.data(), bytes.size());
}

std::size_t LentBytes::held() const {
  const std::lock_guard lock(mutex_);
  return held_;
}

bool LentBytes::full() const { return held_ > 0 && (slow_ || held_ >= kHeldMax); }

bool LentBytes::crowded() {
  const std::lock_guard lock(mutex_);
  if (!full()) return false;
  room_wanted_ = true;
  return true;
}

void LentBytes::notify_room() {
  std::function<void()> room;
  {
    const std::lock_guard lock(mutex_);
    room_wanted_ = notify_posted_ = false;
    room = room_;
  }
  if (room) room();
}

bool LentBytes::idle() const {
  const std::lock_guard lock(mutex_);
  return held_ == 0 && !room_wanted_;
}

void LentBytes::returned(std::size_t size, Duration took) {
  const std::lock_guard lock(mutex_);
  held_ -= size;
  slow_ = took > kSlow;
  if (full() || !room_wanted_ || notify_posted_ || loop_ == nullptr) return;
  notify_posted_ = true;
  loop_->post_from_any_thread([self = shared_from_this()] { self->notify_room(); });
}

}  // namespace gfs::bus
