#include "chunkserver/repair/quarantine_limit.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kSteps = 120;  // counts are kept for each 120th of the window
constexpr Duration kDay = 24h;
constexpr std::uint64_t kReplacedMost = 4;  // a quarter of all replicas

std::uint64_t minus(std::uint64_t from, std::uint64_t what) { return from - std::min(from, what); }

}  // namespace

std::uint64_t QuarantineLimit::sum_of(const std::deque<Taken>& counts) {
  std::uint64_t sum = 0;
  for (const Taken& one : counts) sum += one.count;
  return sum;
}

void QuarantineLimit::count_in_window(std::deque<Taken>& counts, std::uint64_t count, Instant now) const {
  if (count == 0) return;
  if (counts.empty() || now - counts.back().when > settings_.window / kSteps) counts.push_back({now, 0});
  counts.back().count += count;
}

std::uint64_t QuarantineLimit::without_operator(std::uint64_t held) const {
  // Relative to the replicas held when the window began.
  const std::uint64_t taken = sum_of(taken_), share = (held + taken) * settings_.percent / 100;
  const std::uint64_t in_window = minus(std::max(settings_.chunks, share), taken);
  const std::uint64_t away = minus(std::max(settings_.chunks, (held + charged_) / 2), charged_);
  return std::min(in_window, away);
}

std::uint64_t QuarantineLimit::left(std::uint64_t held, std::uint64_t quarantined, Instant now) {
  forget(now);
  held_ = held;
  charged_ = std::min(charged_, quarantined);
  return replacing_ + without_operator(held) + allowed_;
}

void QuarantineLimit::came(std::uint64_t count, std::uint64_t held, Instant now) {
  forget(now);
  if (count == 0) return;
  if (came_.empty() || now - came_.back().when > kDay / kSteps) came_.push_back({now, 0});
  came_.back().count += count;
  const std::uint64_t earned = replacing_ + withheld_ + count, turnover = sum_of(replaced_);
  replacing_ = std::min(replacing_ + count, std::max({settings_.chunks, held / kReplacedMost, turnover}));
  // What was withheld is granted no faster than chunks come, so that an import cannot lift the limit later either.
  replacing_ += std::min({withheld_, count, minus(turnover, replacing_)});
  withheld_ = earned - replacing_;
}

void QuarantineLimit::took(std::uint64_t count, Instant now) {
  forget(now);
  const std::uint64_t replaced = std::min(count, replacing_);
  replacing_ -= replaced;
  count_in_window(replaced_, replaced, now);
  count -= replaced;
  if (count == 0) return;
  allowed_ -= std::min(allowed_, minus(count, without_operator(held_)));
  count_in_window(taken_, count, now);
  charged_ += count;
  charged_at_ = now;
}

void QuarantineLimit::resume(Turnover earlier, Duration age, Instant now) {
  const Instant then = now - age;
  replacing_ = earlier.replacing;
  came_ = {{then, earlier.replacing}};
  replaced_ = {{then, earlier.replaced}};
  taken_ = {{then, earlier.taken}};
  charged_ = earlier.charged;
  charged_at_ = then;
  forget(now);
}

void QuarantineLimit::allow(std::uint64_t up_to, Instant until) {
  allowed_ = up_to;
  allowed_until_ = until;
}

void QuarantineLimit::forget(Instant now) {
  for (std::deque<Taken>* counts : {&taken_, &replaced_}) {
    while (!counts->empty() && now - counts->front().when > settings_.window) counts->pop_front();
  }
  if (now - charged_at_ > std::max(settings_.quarantine, settings_.window)) charged_ = 0;
  if (now >= allowed_until_) allowed_ = 0;
  while (!came_.empty() && now - came_.front().when > kDay) came_.pop_front();
  replacing_ = std::min(replacing_, sum_of(came_));
  withheld_ = std::min(withheld_, sum_of(came_) - replacing_);
}

}  // namespace gfs::chunkserver
