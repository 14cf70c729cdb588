// Pacer: decides how long the next copy of a file waits, so that the cost of a mirror follows the change.
//
// An open file is copied at intervals. Any other file is copied immediately, unless it keeps changing and its updates are
// expensive: then the interval doubles with each update, until it matches their cost.
//
// Pure.
#pragma once

#include <map>
#include <string>

#include "base/time.h"

namespace gfs::mirror {

class Pacer {
 public:
  static constexpr Duration kFirstOfOpen = 5s;  // most writers have closed their file by then
  static constexpr Duration kOpenInterval = 10s, kIntervalMax = 5min;

  // Returns the time before which the file must not be copied.
  Instant due(const std::string& name, bool open, Instant now);
  struct Cost {
    Duration time{};              // of the update
    std::uint64_t rewritten = 0;  // bytes that were written again although they had not changed
  };
  void note_copied(const std::string& name, bool open, Cost cost, Instant now);

 private:
  struct Record {
    Instant copied{};
    Duration interval{};  // because of the cost
    Instant open_due{};
  };
  void remember(const std::string& name, Record record, Instant now);

  std::map<std::string, Record> records_;
};

}  // namespace gfs::mirror
