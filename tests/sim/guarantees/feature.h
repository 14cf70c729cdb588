// Feature: users and a checker that run beside those of other features, through the same outages.
#pragma once

#include "base/runtime/task_group.h"
#include "tests/sim/guarantees/stage.h"

namespace gfs::sim::guarantees {

class Feature {
 public:
  virtual ~Feature() = default;
  // The tasks in `users` end with the stage.
  virtual Task<> start(TaskGroup& users) = 0;
  // Runs during an outage that is no restore.
  virtual Task<> during_outage() { co_return; }
  // Runs between the backup file and the loss of the masters.
  virtual Task<> after_backup() { co_return; }
  // A restore has discarded the changes of this period.
  virtual void note_restore(Instant, Instant) {}
  // Whether the last restore may have discarded an overwrite of this packed file, so that health must name it.
  virtual bool may_lack_overwrite(const std::string&) const { return false; }
  // Runs when the site is whole again.
  virtual Task<> after_outage() { co_return; }
  // After the users have ended.
  virtual Task<> check() = 0;
};

using Features = std::vector<std::unique_ptr<Feature>>;

}  // namespace gfs::sim::guarantees
