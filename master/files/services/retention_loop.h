// RetentionLoop: trims the start of appended files according to their retention policies (setpolicy --keep).
//
// It periodically scans the files below each policy in batches, and logs the ops from plan_retention(). The replicas of
// deleted chunks become garbage, as after a truncation. Nothing is deleted while the master's state is in doubt.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <functional>
#include <string>

#include "base/runtime/executor.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class RetentionLoop {
 public:
  // `in_doubt` returns the reason why deletion is suspended, or an empty string.
  RetentionLoop(Executor& executor, const MasterState& state, Journal& journal, std::function<std::string()> in_doubt,
                Duration every)
      : executor_(executor), state_(state), journal_(journal), in_doubt_(std::move(in_doubt)), every_(every) {}

  // Runs until it is cancelled.
  Task<> run();

 private:
  Task<> round();
  // Scans the files below a directory with a policy, except those that another policy covers.
  Task<> scan_directory(InodeId directory);
  Task<> trim_file(InodeId file);

  Executor& executor_;
  const MasterState& state_;
  Journal& journal_;
  const std::function<std::string()> in_doubt_;
  const Duration every_;
};

}  // namespace gfs::master
