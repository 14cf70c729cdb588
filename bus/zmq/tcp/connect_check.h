// ConnectCheck: determines why ZeroMQ could not connect to a TCP address. ZeroMQ's events do not distinguish a missing
// route from a refusal, which proves that no process is listening.
//
// Owned by ZmqDialler, and used on the loop's thread.
#pragma once

#include <functional>

#include "base/runtime/event_loop.h"
#include "base/runtime/unique_fd.h"
#include "bus/bus.h"

namespace gfs::bus {

class ConnectCheck {
 public:
  explicit ConnectCheck(EventLoop& loop) : loop_(loop) {}
  ConnectCheck(const ConnectCheck&) = delete;
  ConnectCheck& operator=(const ConnectCheck&) = delete;
  ~ConnectCheck() { stop(); }

  // Connects once to an IP address. Calls `done` asynchronously with the errno, or with 0 if a listener sends data. It
  // has no timeout, so `done` is never called if the peer stays silent.
  void start(const Address& address, std::function<void(int error)> done);
  void stop();

 private:
  int dial(const Address& address);
  void finish(int error);

  EventLoop& loop_;
  std::function<void(int)> done_;
  UniqueFd socket_;
  EventLoop::WatchId watch_ = 0;
  TimerId timer_ = 0;
};

}  // namespace gfs::bus
