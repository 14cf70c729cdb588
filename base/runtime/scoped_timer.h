// ScopedTimer: a timer that is cancelled when it goes out of scope, so its callback may refer to the locals of a task.
#pragma once

#include <utility>

#include "base/runtime/executor.h"

namespace gfs {

class ScopedTimer {
 public:
  ScopedTimer(Executor& executor, Instant when, Callback callback)
      : executor_(executor), id_(executor.at(when, std::move(callback))) {}
  ScopedTimer(const ScopedTimer&) = delete;
  ScopedTimer& operator=(const ScopedTimer&) = delete;
  ~ScopedTimer() { executor_.cancel(id_); }

 private:
  Executor& executor_;
  const TimerId id_;
};

}  // namespace gfs
