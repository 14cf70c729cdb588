// RecentLog: the last entries of the log in memory, for readers that follow the log and wait for the next entry.
//
// Holds only durable and applied entries, and a bounded number of bytes. A reader that is further behind reads the
// files.
//
// Owned by Master; lives on its loop.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "base/runtime/executor.h"
#include "base/runtime/task.h"

namespace gfs::master {

class RecentLog {
 public:
  struct Settings {
    std::size_t bytes_max = 8 << 20;  // memory for entries
  };

  RecentLog(Executor& executor, Settings settings) : executor_(executor), settings_(settings) {}

  // The log has entries up to `last`, none of which is here. Once, before add().
  void begin_after(std::uint64_t last) { last_ = last; }
  // Adds the next entry. An empty one is a mark.
  void add(std::uint64_t index, std::string op);

  std::uint64_t last() const { return last_; }
  bool has(std::uint64_t index) const { return index <= last_ && index + entries_.size() > last_; }
  const std::string& at(std::uint64_t index) const;  // has(index) must hold

  // Returns when there is an entry after `after`, or after `at_most`.
  Task<> wait(std::uint64_t after, Duration at_most);
  std::size_t waiting() const { return waiting_.size(); }

 private:
  // A place in `waiting_` that lives as long as the waiting task.
  struct Place {
    RecentLog& log;
    std::uint64_t number = 0;
    TimerId timer = 0;
    ~Place();
  };

  Executor& executor_;
  const Settings settings_;
  std::uint64_t last_ = 0;
  std::deque<std::string> entries_;  // the last one has index `last_`
  std::size_t bytes_ = 0;
  std::uint64_t last_place_ = 0;
  std::map<std::uint64_t, Promise<void>> waiting_;
};

}  // namespace gfs::master
