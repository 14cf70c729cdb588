// CatchUp: whether a position in the log keeps up with a moving end.
//
// Under load a follower always lacks a few entries, so their number says little. What counts is how long it takes to
// reach an end that was noted earlier. Pure: time is an argument.
#pragma once

#include <cstdint>

#include "base/time.h"

namespace gfs::master {

class CatchUp {
 public:
  CatchUp(std::uint64_t end, Instant now) : target_(end), since_(now) {}

  void observe(std::uint64_t position, std::uint64_t end, Instant now) {
    if (position < target_) return;
    as_of_ = position >= end ? now : since_;
    reached_ = true;
    target_ = end;
    since_ = now;
  }

  // How old the oldest entry that it lacks may be.
  Duration lag(Instant now) const { return now - (reached_ ? as_of_ : since_); }
  // It has reached an end at least once.
  bool reached() const { return reached_; }

 private:
  std::uint64_t target_;
  Instant since_;    // when target_ was the end
  Instant as_of_{};  // it has everything that was in the log then
  bool reached_ = false;
};

}  // namespace gfs::master
