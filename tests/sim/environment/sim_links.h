// SimLinks: the network cards of the simulated machines, and how connections share their bandwidth.
//
// A card has the same rate in each direction, and the switch between the cards has no limit. A flow is one direction of
// a connection. Its bytes pass the sender's and the receiver's card at the same time, in order. Flows get max-min fair
// rates, as TCP flows do: equal shares of a saturated card, of which a flow that is limited elsewhere leaves the rest to
// the others. Rates are computed only when a message begins or ends, so the cost does not depend on the number of bytes.
//
// A flow fills the queue of the card that limits it. The messages of other flows through that card are delayed by the
// time that this backlog needs, up to the length of the queue.
//
// Owned by the SimNetwork. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "tests/sim/environment/sim_executor.h"

namespace gfs::bus {

class SimLinks {
 public:
  struct Speed {
    std::uint64_t rate = 0;  // bytes per second in each direction; 0: no limit
    Duration queue = 20ms;   // the delay of a full queue
  };
  // One direction of a card.
  struct Port {
    std::uint64_t bytes = 0;  // of all messages that have passed
    // Used while rates are computed.
    double spare = 0;
    unsigned unassigned = 0;
  };
  struct Card {
    Speed speed;
    Port out = {}, in = {};
  };

  // Positions count the bytes of a flow from its start. A flow from a card to itself is free, and is not counted.
  class Flow {
   public:
    // Called for each message that has passed, with its delay in the queues. It must not call the SimLinks.
    using OnPassed = std::function<void(Duration queued)>;
    Flow(Card& source, Card& target, OnPassed on_passed)
        : source_(source), target_(target), on_passed_(std::move(on_passed)) {}

    bool has_rate() const { return &source_ != &target_ && (source_.speed.rate > 0 || target_.speed.rate > 0); }
    bool moves() const { return moves_; }

   private:
    friend class SimLinks;
    // The position at which the first message ends or the flow must wait.
    double next_stop() const;
    void count_passed(std::uint64_t end);

    Card &source_, &target_;
    OnPassed on_passed_;
    std::deque<std::uint64_t> ends_;  // of the messages that have not passed
    std::uint64_t passed_ = 0;        // the end of the last message that has
    std::uint64_t limit_ = UINT64_MAX;
    double position_ = 0;  // as of `updated_`
    double rate_ = 0;
    const Port* bottleneck_ = nullptr;
    bool moves_ = false;
  };
  using FlowPointer = std::shared_ptr<Flow>;

  explicit SimLinks(SimExecutor& world) : world_(world) {}
  SimLinks(const SimLinks&) = delete;
  SimLinks& operator=(const SimLinks&) = delete;

  // Queues a message. Without a rate it passes within this call, regardless of the flow's limit.
  void send(const FlowPointer& flow, std::size_t size);
  // The flow waits at this position, and uses no bandwidth meanwhile.
  void set_limit(const FlowPointer& flow, std::uint64_t limit);
  // Discards the messages that end after this position.
  void truncate(Flow& flow, std::uint64_t end);
  // Also applies to the messages in progress.
  void set_speed(Card& card, Speed speed);

  std::uint64_t position(const Flow& flow) const;
  // Returns the delay that the backlog of the other flows causes for this flow now.
  Duration queue_delay(const Flow& flow) const;

 private:
  // Every change of flows or cards is made between these two calls.
  void advance();
  void reschedule();
  void activate(const FlowPointer& flow);
  void assign_rates();
  void on_timer();
  double exact_position(const Flow& flow) const;

  SimExecutor& world_;
  std::vector<FlowPointer> moving_;
  std::vector<Flow*> unassigned_;  // a member only to keep its memory
  Instant updated_{};
  TimerId timer_ = 0;
};

}  // namespace gfs::bus
