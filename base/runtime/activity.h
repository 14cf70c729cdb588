// What a thread does at the moment: for which span of a trace it works, and what to call that work if it stalls the loop.
//
// Each coroutine has both from its creation, and they are in force whenever it runs. So a trace follows a request through
// every co_await and spawn, and no function has to pass it on.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

namespace gfs {

// Both are literals.
struct Activity {
  const char* name = "";       // a function, or the kind of a request
  const char* file = nullptr;  // of a function
};

// A sampler: whenever the kernel's coarse clock has ticked, the activity that ran gets that time. Off until this thread
// asks for it.
void sample_activities();
// Returns the one before.
Activity switch_activity(Activity next);
// Drops the samples so far.
void forget_activities();
// The activity with the most time since then: "master.list", "repair_loop.cc:run".
std::string longest_activity();

namespace trace {

// Names an open span of this thread (base/trace/span.h). It may be kept: after the span's end it names nothing.
struct Ref {
  std::uint32_t slot = 0;
  std::uint32_t use = 0;  // 0: none
};

inline constinit thread_local Ref current;

// Work in this block belongs to the span, and so do tasks that are made in it. The block has no co_await.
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
