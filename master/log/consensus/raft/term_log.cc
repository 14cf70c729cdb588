#include "master/log/consensus/raft/term_log.h"

#include <algorithm>

#include "base/check.h"

namespace gfs::master::raft {

std::uint64_t TermLog::term_at(std::uint64_t index) const {
  if (!has(index)) return 0;
  const auto after = std::ranges::upper_bound(runs_, index, {}, &Run::first);
  return after == runs_.begin() ? base_term_ : (after - 1)->term;
}

std::uint64_t TermLog::end_of_term(std::uint64_t index) const {
  const auto after = std::ranges::upper_bound(runs_, index, {}, &Run::first);
  return after == runs_.end() ? last_ : after->first - 1;
}

std::uint64_t TermLog::last_up_to(std::uint64_t index, std::uint64_t term) const {
  std::uint64_t at = std::min(index, last_);
  for (auto run = runs_.rbegin(); run != runs_.rend(); ++run) {
    if (run->first > at) continue;
    if (run->term <= term) return at;
    at = run->first - 1;
  }
  return std::max(at, base_);
}

void TermLog::append(std::uint64_t term, std::uint64_t count) {
  CHECK(term >= last_term(), "terms never fall");
  if (count == 0) return;
  if (runs_.empty() || runs_.back().term != term) runs_.push_back({last_ + 1, term});
  last_ += count;
}

void TermLog::cut(std::uint64_t index) {
  CHECK(index >= base_, "what is in a checkpoint is never dropped");
  last_ = std::min(last_, index);
  while (!runs_.empty() && runs_.back().first > last_) runs_.pop_back();
}

void TermLog::compact(std::uint64_t index) {
  if (index <= base_) return;
  CHECK(index <= last_, "a checkpoint holds only entries of the log");
  base_term_ = term_at(index);
  base_ = index;
  // The first term that is left begins right after the base.
  while (!runs_.empty() && (runs_.size() > 1 ? runs_[1].first - 1 : last_) <= base_) runs_.erase(runs_.begin());
  if (!runs_.empty()) runs_.front().first = std::max(runs_.front().first, base_ + 1);
}

}  // namespace gfs::master::raft
