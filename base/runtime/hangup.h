// SIGHUP reopens the log file of a daemon, and never ends its process.
//
// The log goes to stderr. If that is a regular file, the daemon reopens its original path, as logrotate expects.
// Otherwise it only logs the signal.
#pragma once

#include <functional>

namespace gfs {

// Call this first in main(), so that all later threads inherit a mask that blocks SIGHUP. A dedicated thread waits for
// the signal until the process exits.
void reopen_log_on_hangup();

// Calls a function after each SIGHUP, on the thread that waits for the signal, for as long as this object exists.
class HangupListener {
 public:
  explicit HangupListener(std::function<void()> call);
  ~HangupListener();
  HangupListener(const HangupListener&) = delete;
  HangupListener& operator=(const HangupListener&) = delete;

 private:
  const std::function<void()> call_;
};

}  // namespace gfs
