// Turnover: counts the files that a mirror has removed or emptied in the last hour.
//
// A file that was written within the last hour is *recent*. The removal of such a file counts only until another file is
// created, so temporary files do not add up, while the deletion of many recent files at one time does.
//
// Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <set>
#include <string_view>
#include <utility>

#include "base/encoding/hash64.h"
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
  void note_removed(Removed files, Instant now) {
    if (minutes_.empty() || now - minutes_.back().first > 1min) minutes_.emplace_back(now, Removed());
    minutes_.back().second = minutes_.back().second + files;
  }
  void note_created() {
    const auto found = std::ranges::find_if(minutes_, [](const auto& minute) { return minute.second.recent > 0; });
    if (found != minutes_.end()) --found->second.recent;
  }
  // For the next process: all counted removals, and the age of the oldest.
  std::pair<Removed, Duration> summary(Instant now) {
    while (!minutes_.empty() && now - minutes_.front().first > kPeriod) minutes_.pop_front();
    Removed all;
    for (const auto& [start, files] : minutes_) all = all + files;
    return {all, all.total() == 0 ? Duration() : now - minutes_.front().first};
  }
  void forget_removals() { minutes_.clear(); }
  // Returns the number of different files that have been emptied lately.
  std::uint64_t note_emptied(std::string_view name, Instant now) {
    constexpr std::size_t kEmptiedNamesMax = 10'000;
    if (now - std::exchange(emptied_at_, now) > kPeriod) {
      emptied_.clear();
      emptied_count_ = 0;
    }
    const std::uint64_t hash = hash64(name.data(), name.size());
    if (emptied_.contains(hash)) return emptied_count_;
    if (emptied_.size() < kEmptiedNamesMax) emptied_.insert(hash);
    return ++emptied_count_;
  }

 private:
  std::deque<std::pair<Instant, Removed>> minutes_;
  std::set<std::uint64_t> emptied_;  // hashes of names, up to a limit
  std::uint64_t emptied_count_ = 0;
  Instant emptied_at_{};  // the latest one
};

}  // namespace gfs::mirror
