// Timers for periodic work. They fall on the same instants, so that an idle process wakes up once for all of it.
// Deadlines and leases must not use them.
#pragma once

#include "base/runtime/executor.h"

namespace gfs {

inline constexpr Duration kChoreStep = std::chrono::milliseconds(100);

// The instant for work that is due in `period`, which is at least kChoreStep. It is less than a step early.
inline Instant next_chore(Instant now, Duration period) {
  return now + period - (now + period).time_since_epoch() % kChoreStep;
}

inline Future<void> sleep_for_chore(Executor& executor, Duration period) {
  return executor.sleep_until(next_chore(executor.now(), period));
}

}  // namespace gfs
