// SimStream: one direction of a simulated TCP connection. It takes messages through these stages, in order, and keeps
// the counts that a kernel has for Bus::traffic().
//
//   the sender's CPU -> both network cards -> latency -> the socket buffer -> the receiver's CPU
//
// A full socket buffer stops the stream at the cards. A stream without a rate never holds back a message, and only its
// counts stop.
//
// Shared by its connection and by the messages on their way. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "tests/sim/environment/sim_cpu.h"
#include "tests/sim/environment/sim_links.h"

namespace gfs::bus {

// The hardware of a host. The hosts of one machine have the same card.
struct SimHost {
  SimHost(SimExecutor& world, std::string host, SimLinks::Speed link, SimCpu::Speed processor)
      : name(std::move(host)), own_card{link}, cpu(world, processor) {}

  const std::string name;
  SimLinks::Card own_card;
  SimLinks::Card* card = &own_card;
  SimCpu cpu;
  bool powered = true;
};

class SimStream : public std::enable_shared_from_this<SimStream> {
 public:
  // The bytes that the sockets of both ends can buffer.
  static constexpr std::uint64_t kSocketBytes = 4 << 20;

  enum class State : std::uint8_t {
    open,
    paused,  // a process at one end is paused, and the kernels still move kSocketBytes
    cut,     // nothing moves
  };

  // Create it with std::make_shared.
  SimStream(SimExecutor& world, SimLinks& links, SimHost& source, SimHost& target);

  // `deliver` is never called within this call.
  void send(std::size_t size, Duration latency, Callback deliver);
  // Counts a message that a fault takes out of the stream. It is never received, so that a link that drops large messages
  // shows no progress, and it counts as waiting only while the stream is cut.
  void skip(std::size_t size);
  // received() keeps its present value until then, although messages still arrive.
  void freeze_counts(Instant until);
  // No message arrives before the handshake has ended.
  void begin_at(Instant when) { begins_ = last_arrival_ = when; }
  void set_state(State state);
  // Discards the messages that the sender's kernel has not taken. Nothing may be sent afterwards.
  void close();
  // Whether large messages wait at the sender. If so, `on_room` is posted once, when they have left or were discarded.
  bool crowded(Callback on_room);

  std::uint64_t given() const { return sent_ + skipped_; }
  std::uint64_t waiting() const { return sent_ - received() + skipped_while_cut_; }
  // The bytes that have reached the receiver's kernel, including part of a message.
  std::uint64_t received() const;
  // Returns the time since bytes were last received, if the sender also pings at this interval.
  Duration quiet(Duration ping) const;
  Instant last_arrival() const { return last_arrival_; }
  Duration queue_delay() const { return links_.queue_delay(flow_); }
  State state() const { return state_; }
  // Whether a message waits because the stream is cut.
  bool is_stalled() const { return state_ == State::cut && messages_.size() > propagating_; }
  const SimHost& source() const { return source_; }
  const SimHost& target() const { return target_; }

 private:
  struct Message {
    std::size_t size = 0;
    std::uint64_t end = 0;  // its position in the flow
    Duration latency{};
    Instant first_byte = Instant::max();  // no part of it is received earlier
    Callback deliver;
  };

  void transmit();
  void propagate(Duration queued);
  void arrive();
  void consume(std::size_t size);
  void update_limit();
  bool has_room() const;
  bool is_receiving() const;
  SimLinks::FlowPointer flow() { return {shared_from_this(), &flow_}; }

  SimExecutor& world_;
  SimLinks& links_;
  SimHost &source_, &target_;
  SimLinks::Flow flow_;
  SimCpu::Queue sending_, receiving_;

  std::deque<Message> messages_;  // that have not arrived
  std::size_t transmitted_ = 0;   // how many of them have left the sender's CPU,
  std::size_t propagating_ = 0;   // and how many have passed the cards
  std::uint64_t sent_ = 0, arrived_ = 0, consumed_ = 0;
  std::uint64_t skipped_ = 0, skipped_while_cut_ = 0;
  std::uint64_t received_at_close_ = 0, received_at_freeze_ = 0;
  std::uint64_t window_ = kSocketBytes;  // holds at least one message
  State state_ = State::open;
  std::uint64_t position_max_ = UINT64_MAX, received_max_ = UINT64_MAX;  // while it is not open
  const Instant opened_;
  Instant begins_{}, last_arrival_{}, last_received_{}, frozen_until_{};
  Instant silent_since_ = Instant::max();
  Callback on_room_;
};

}  // namespace gfs::bus
