// For tests on a real event loop: runs it until something has happened.
#pragma once

#include <functional>

#include "base/runtime/event_loop.h"

namespace gfs::bus {

// Returns false on timeout.
inline bool run_until(EventLoop& loop, const std::function<bool()>& done, Duration limit = 4s) {
  bool late = false;
  const EventLoop::HookId hook = loop.before_sleep([&] {
    if (done()) loop.stop();
    return false;
  });
  const TimerId watchdog = loop.after(limit, [&] {
    late = true;
    loop.stop();
  });
  loop.run();
  loop.cancel(watchdog);
  loop.remove_hook(hook);
  return !late;
}

}  // namespace gfs::bus
