// Turnover: counts the files that a mirror has removed or emptied in the last hour.
//
// A file that was written within the last hour is *recent*. The removal of such a file counts only until another file is
// created, so temporary files do not add up, while the deletion of many recent files at one time does.
//
// Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <set>
#include <string_view>

#include "base/time.h"

namespace gfs::mirror {

class Turnover {
 public:
  static constexpr Duration kPeriod = 1h;

  struct Removed {
    std::uint64_t old = 0, recent = 0;
    std::uint64_t total() const { return old + recent; }
    Removed operator+(Removed other) const { return {old + other.old, recent + other.recent}; }
  };
  std::uint64_t removals(Instant now) { return summary(now).first.total(); }
  void note_removed(Removed files, Instant now);
  void note_created();
  // For the next process: all counted removals, and the age of the oldest.
  std::pair<Removed, Duration> summary(Instant now);
  void forget_removals() { minutes_.clear(); }
  // Returns the number of different files that have been emptied lately.
  std::uint64_t note_emptied(std::string_view name, Instant now);

 private:
  std::deque<std::pair<Instant, Removed>> minutes_;
  std::set<std::uint64_t> emptied_;  // hashes of names, up to a limit
  std::uint64_t emptied_count_ = 0;
  Instant emptied_at_{};  // the latest one
};

}  // namespace gfs::mirror
