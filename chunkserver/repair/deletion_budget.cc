#include "chunkserver/repair/deletion_budget.h"

#include <algorithm>

namespace gfs::chunkserver {

namespace {

constexpr int kSteps = 120;  // amounts are kept for each 120th of their period
constexpr Duration kDay = 24h;
constexpr std::uint64_t kCreditShare = 4;  // a quarter of what the server holds

std::uint64_t minus(std::uint64_t from, std::uint64_t what) { return from - std::min(from, what); }

}  // namespace

void DeletionBudget::expire(Instant now) {
  for (std::deque<Step>* steps : {&taken_, &spent_}) {
    while (!steps->empty() && now - steps->front().when > settings_.window) steps->pop_front();
  }
  if (now - charged_at_ > std::max(settings_.quarantine, settings_.window)) charged_ = 0;
  while (!came_.empty() && now - came_.front().when > kDay) came_.pop_front();
  const std::uint64_t came = sum_of(came_);
  set_aside_ = std::min(set_aside_, came);
  credit_ = std::min(credit_, came - set_aside_);
  withheld_ = std::min(withheld_, came - credit());
}

void DeletionBudget::earn(std::uint64_t amount, std::uint64_t held, Instant now) {
  if (amount == 0) return;
  add(came_, amount, kDay, now);
  const std::uint64_t earned = credit_ + withheld_ + amount, turnover = sum_of(spent_);
  credit_ = std::min(credit_ + amount, std::max({settings_.least, held / kCreditShare, turnover}));
  // What was withheld is granted no faster than chunks come, so that an import cannot lift the limit later either.
  credit_ += std::min({withheld_, amount, minus(turnover, credit_)});
  withheld_ = earned - credit_;
}

void DeletionBudget::set_aside(std::uint64_t amount, bool uncapped) {
  const std::uint64_t granted = std::min(amount, credit_);
  const std::uint64_t beyond_cap = uncapped ? std::min(amount - granted, withheld_) : 0;
  credit_ -= granted;
  withheld_ -= beyond_cap;
  set_aside_ += granted + beyond_cap;
}

void DeletionBudget::spend(std::uint64_t amount, Instant now) {
  forfeit(minus(amount, set_aside_));
  set_aside_ = minus(set_aside_, amount);
  add(spent_, amount, settings_.window, now);
}

void DeletionBudget::forfeit(std::uint64_t amount) { credit_ = minus(credit_, amount); }

std::uint64_t DeletionBudget::allowance(std::uint64_t held, std::uint64_t quarantined) {
  charged_ = std::min(charged_, quarantined);
  // Relative to what was held when the window began.
  const std::uint64_t taken = sum_of(taken_), share = (held + taken) * settings_.percent / 100;
  const std::uint64_t in_window = minus(std::max(settings_.least, share), taken);
  const std::uint64_t in_quarantine = minus(std::max(settings_.least, (held + charged_) / 2), charged_);
  return std::min(in_window, in_quarantine);
}

void DeletionBudget::take(std::uint64_t amount, Instant now) {
  add(taken_, amount, settings_.window, now);
  charged_ += amount;
  charged_at_ = now;
}

void DeletionBudget::resume(Saved earlier, Instant then) {
  credit_ = earlier.credit;
  set_aside_ = earlier.set_aside;
  came_ = {{then, credit()}};
  spent_ = {{then, earlier.spent}};
  taken_ = {{then, earlier.taken}};
  charged_ = earlier.charged;
  charged_at_ = then;
}

std::uint64_t DeletionBudget::sum_of(const std::deque<Step>& steps) {
  std::uint64_t sum = 0;
  for (const Step& one : steps) sum += one.amount;
  return sum;
}

void DeletionBudget::add(std::deque<Step>& steps, std::uint64_t amount, Duration period, Instant now) {
  if (steps.empty() || now - steps.back().when > period / kSteps) steps.push_back({now, 0});
  steps.back().amount += amount;
}

}  // namespace gfs::chunkserver
