// Tracks the current trace span of a thread, and the name of its current activity for reports of event loop stalls.
//
// Each coroutine gets both when it is created, and restores them whenever it runs. A trace therefore follows a request
// through every co_await and spawn without being passed as an argument.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

namespace gfs {

// Both fields point to string literals.
struct Activity {
  const char* name = "";       // a function, or the kind of a request
  const char* file = nullptr;  // the function's source file
};

// Enables sampling on this thread. Each tick of the kernel's coarse clock is charged to the activity that was running.
void sample_activities();
// Sets the current activity, and returns the previous activity.
Activity switch_activity(Activity next);
// Drops the samples so far.
void forget_activities();
// Returns the activity with the most time since forget_activities(), such as "master.list" or "repair_loop.cc:run".
std::string longest_activity();

namespace trace {

// A weak reference to a span of this thread (base/trace/span.h). It is safe to keep after the span has ended.
struct Ref {
  std::uint32_t slot = 0;
  std::uint32_t use = 0;  // distinguishes reuses of the slot; 0: no span
};

inline constinit thread_local Ref current;

// Makes a span current for a block, and for the tasks that are created in it. The block must not contain co_await.
class Scope {
 public:
  explicit Scope(Ref span) : before_(std::exchange(current, span)) {}
  Scope(const Scope&) = delete;
  Scope& operator=(const Scope&) = delete;
  ~Scope() { current = before_; }

 private:
  const Ref before_;
};

}  // namespace trace

}  // namespace gfs
