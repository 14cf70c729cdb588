// SignalsBlocked: blocks signals on this thread while it lives. Threads that start meanwhile never receive them.
#pragma once

#include <csignal>
#include <initializer_list>

namespace gfs {

class SignalsBlocked {
 public:
  // No signals means all of them.
  explicit SignalsBlocked(std::initializer_list<int> signals = {}) {
    sigset_t set;
    sigemptyset(&set);
    if (signals.size() == 0) sigfillset(&set);
    for (const int signal : signals) sigaddset(&set, signal);
    pthread_sigmask(SIG_BLOCK, &set, &before_);
  }
  SignalsBlocked(const SignalsBlocked&) = delete;
  SignalsBlocked& operator=(const SignalsBlocked&) = delete;
  ~SignalsBlocked() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

 private:
  sigset_t before_{};
};

}  // namespace gfs
