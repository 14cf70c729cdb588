#include "tests/sim/environment/sim_stream.h"

#include <algorithm>
#include <utility>

namespace gfs::bus {

namespace {

// The unsent bytes that the sender's kernel has taken, and still sends after the socket is closed.
constexpr std::uint64_t kSendBuffer = 16 << 10;

}  // namespace

SimStream::SimStream(SimExecutor& world, SimLinks& links, SimHost& source, SimHost& target)
    : world_(world),
      links_(links),
      source_(source),
      target_(target),
      flow_(*source.card, *target.card, [this](Duration queued) { propagate(queued); }),
      opened_(world.now()) {}

void SimStream::send(std::size_t size, Duration latency, Callback deliver) {
  sent_ += size;
  window_ = std::max<std::uint64_t>(window_, size);
  update_limit();
  messages_.push_back({.size = size, .end = sent_, .latency = latency, .deliver = std::move(deliver)});
  if (source_.cpu.is_instant()) return transmit();
  source_.cpu.handle(sending_, size, [self = shared_from_this()] { self->transmit(); });
}

void SimStream::skip(std::size_t size) {
  skipped_ += size;
  if (state_ == State::cut) skipped_while_cut_ += size;
}

void SimStream::freeze_counts(Instant until) {
  received_at_freeze_ = received();
  frozen_until_ = until;
}

void SimStream::set_state(State state) {
  if (state == state_) return;
  if (is_receiving()) last_received_ = world_.now();
  state_ = state;
  skipped_while_cut_ = 0;
  if (state == State::open) {
    position_max_ = received_max_ = UINT64_MAX;
    silent_since_ = Instant::max();
  } else {
    const std::uint64_t room = state == State::paused ? kSocketBytes : 0;
    position_max_ = links_.position(flow_) + room;
    received_max_ = received() + room;
    silent_since_ = std::min(silent_since_, world_.now());
  }
  update_limit();
}

void SimStream::close() {
  received_at_close_ = received();
  const std::uint64_t end = std::min(links_.position(flow_) + kSendBuffer, position_max_);
  links_.truncate(flow_, end);
  while (messages_.size() > propagating_ && messages_.back().end > end) messages_.pop_back();
  transmitted_ = std::min(transmitted_, messages_.size());
  if (on_room_) world_.post(std::exchange(on_room_, nullptr));
}

bool SimStream::crowded(Callback on_room) {
  if (has_room()) return false;
  on_room_ = std::move(on_room);
  return true;
}

std::uint64_t SimStream::received() const {
  if (world_.now() < frozen_until_) return received_at_freeze_;
  std::uint64_t bytes = arrived_;
  if (!messages_.empty() && messages_.front().first_byte <= world_.now())
    bytes = std::min(links_.position(flow_), messages_.front().end - 1);
  return std::max(received_at_close_, std::min({bytes, consumed_ + window_, received_max_}));
}

Duration SimStream::quiet(Duration ping) const {
  if (silent_since_ == opened_) return Duration::max();
  if (is_receiving()) return Duration::zero();
  const Instant alive = std::min(world_.now(), silent_since_);
  const Instant pinged = ping > Duration::zero() ? alive - (alive - opened_) % ping : opened_;
  return world_.now() - std::max(pinged, last_received_);
}

void SimStream::transmit() {
  if (transmitted_ == messages_.size()) return;  // close() has discarded it
  Message& message = messages_[transmitted_++];
  if (flow_.has_rate() && message.size > 0) message.first_byte = std::max(begins_, world_.now() + message.latency);
  links_.send(flow(), message.size);
}

void SimStream::propagate(Duration queued) {
  last_arrival_ = std::max(world_.now() + queued + messages_[propagating_++].latency, last_arrival_ + 1ns);
  world_.at(last_arrival_, [self = shared_from_this()] { self->arrive(); });
  if (on_room_ && has_room()) world_.post(std::exchange(on_room_, nullptr));
}

void SimStream::arrive() {
  Message message = std::move(messages_.front());
  messages_.pop_front();
  --transmitted_;
  --propagating_;
  arrived_ = message.end;
  if (state_ != State::cut) last_received_ = world_.now();
  auto handled = [self = shared_from_this(), size = message.size, deliver = std::move(message.deliver)]() mutable {
    self->consume(size);
    deliver();
  };
  if (target_.cpu.is_instant()) return handled();
  target_.cpu.handle(receiving_, message.size, std::move(handled));
}

void SimStream::consume(std::size_t size) {
  consumed_ += size;
  update_limit();
}

void SimStream::update_limit() { links_.set_limit(flow(), std::min(consumed_ + window_, position_max_)); }

bool SimStream::has_room() const {
  return messages_.empty() || messages_.back().end <= links_.position(flow_) + kSendBuffer;
}

bool SimStream::is_receiving() const {
  if (state_ == State::cut || messages_.empty() || messages_.front().first_byte > world_.now()) return false;
  return flow_.moves() || propagating_ > 0;
}

}  // namespace gfs::bus
