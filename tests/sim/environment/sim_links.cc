#include "tests/sim/environment/sim_links.h"

#include <algorithm>
#include <limits>

namespace gfs::bus {

namespace {

constexpr double kUnlimitedRate = 1e12;
// Allowances for rounding errors.
constexpr double kByteError = 1e-3, kShareError = 1e-9;

double capacity_of(const SimLinks::Card& card) {
  return card.speed.rate == 0 ? kUnlimitedRate : static_cast<double>(card.speed.rate);
}

double fair_share(const SimLinks::Port& port) { return port.spare / port.unassigned; }

Duration rounded_up(double seconds) { return std::chrono::ceil<Duration>(std::chrono::duration<double>(seconds)); }

}  // namespace

double SimLinks::Flow::next_stop() const {
  return std::max(position_, static_cast<double>(std::min(ends_.front(), limit_)));
}

void SimLinks::Flow::count_passed(std::uint64_t end) {
  if (&source_ != &target_) {
    source_.out.bytes += end - passed_;
    target_.in.bytes += end - passed_;
  }
  passed_ = end;
  position_ = static_cast<double>(end);
}

void SimLinks::send(const FlowPointer& flow, std::size_t size) {
  if (!flow->ends_.empty()) return flow->ends_.push_back(flow->ends_.back() + size);
  if (!flow->has_rate()) {
    flow->count_passed(flow->passed_ + size);
    return flow->on_passed_(Duration::zero());
  }
  advance();
  flow->ends_.push_back(flow->passed_ + size);
  activate(flow);
  reschedule();
}

void SimLinks::set_limit(const FlowPointer& flow, std::uint64_t limit) {
  if (flow->ends_.empty() || std::min(limit, flow->limit_) >= flow->ends_.front()) {
    flow->limit_ = limit;
    return;
  }
  advance();
  flow->limit_ = limit;
  activate(flow);
  reschedule();
}

void SimLinks::truncate(Flow& flow, std::uint64_t end) {
  if (flow.ends_.empty()) return;
  advance();
  while (!flow.ends_.empty() && flow.ends_.back() > end) flow.ends_.pop_back();
  reschedule();
}

void SimLinks::set_speed(Card& card, Speed speed) {
  advance();
  card.speed = speed;
  reschedule();
}

std::uint64_t SimLinks::position(const Flow& flow) const { return static_cast<std::uint64_t>(exact_position(flow)); }

Duration SimLinks::queue_delay(const Flow& flow) const {
  if (!flow.has_rate()) return {};
  const auto delay_at = [&](const Card& card, const Port& port) {
    double backlog = 0;
    const double full = to_seconds(card.speed.queue) * capacity_of(card);
    for (const FlowPointer& other : moving_) {
      if (other.get() == &flow || other->bottleneck_ != &port) continue;
      backlog += static_cast<double>(other->ends_.back()) - exact_position(*other);
      if (backlog >= full) return card.speed.queue;
    }
    return rounded_up(backlog / capacity_of(card));
  };
  return delay_at(flow.source_, flow.source_.out) + delay_at(flow.target_, flow.target_.in);
}

void SimLinks::advance() {
  if (updated_ == world_.now()) return;
  for (const FlowPointer& flow : moving_) flow->position_ = exact_position(*flow);
  updated_ = world_.now();
}

void SimLinks::reschedule() {
  std::erase_if(moving_, [](const FlowPointer& flow) {
    flow->moves_ = !flow->ends_.empty() &&
                   (flow->ends_.front() <= flow->limit_ || flow->position_ < static_cast<double>(flow->limit_));
    return !flow->moves_;
  });
  if (timer_ != 0) world_.cancel(std::exchange(timer_, 0));
  if (moving_.empty()) return;
  assign_rates();
  double soonest = std::numeric_limits<double>::max();
  for (const FlowPointer& flow : moving_)
    soonest = std::min(soonest, (flow->next_stop() - flow->position_) / flow->rate_);
  timer_ = world_.after(rounded_up(soonest), [this] { on_timer(); });
}

void SimLinks::activate(const FlowPointer& flow) {
  if (!std::exchange(flow->moves_, true)) moving_.push_back(flow);
}

// Each round finds the ports with the smallest fair share, and gives that rate to their flows.
void SimLinks::assign_rates() {
  for (const FlowPointer& flow : moving_) {
    flow->source_.out.spare = capacity_of(flow->source_);
    flow->target_.in.spare = capacity_of(flow->target_);
    ++flow->source_.out.unassigned;
    ++flow->target_.in.unassigned;
    unassigned_.push_back(flow.get());
  }
  while (!unassigned_.empty()) {
    double rate = std::numeric_limits<double>::max();
    for (const Flow* flow : unassigned_)
      rate = std::min({rate, fair_share(flow->source_.out), fair_share(flow->target_.in)});
    const auto saturated = [rate](const Port& port) {
      return port.spare <= rate * (1 + kShareError) * port.unassigned;
    };
    std::erase_if(unassigned_, [&](Flow* flow) {
      Port &out = flow->source_.out, &in = flow->target_.in;
      flow->bottleneck_ = saturated(out) ? &out : saturated(in) ? &in : nullptr;
      if (flow->bottleneck_ == nullptr) return false;
      flow->rate_ = rate;
      for (Port* port : {&out, &in}) {
        port->spare -= rate;
        --port->unassigned;
      }
      return true;
    });
  }
}

void SimLinks::on_timer() {
  timer_ = 0;
  advance();
  std::vector<FlowPointer> passed;
  for (const FlowPointer& flow : moving_) {
    if (flow->position_ < static_cast<double>(flow->ends_.front())) continue;
    flow->count_passed(flow->ends_.front());
    flow->ends_.pop_front();
    passed.push_back(flow);
  }
  reschedule();
  for (const FlowPointer& flow : passed) flow->on_passed_(queue_delay(*flow));
}

double SimLinks::exact_position(const Flow& flow) const {
  if (!flow.moves_) return flow.position_;
  const double reached = flow.position_ + flow.rate_ * to_seconds(world_.now() - updated_);
  const double stop = flow.next_stop();
  return reached + kByteError >= stop ? stop : reached;
}

}  // namespace gfs::bus
