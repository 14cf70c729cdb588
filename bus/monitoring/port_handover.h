// A daemon's control port takes precedence over the default HTTP port of another daemon on the same machine.
//
// The default HTTP port is control + 4, which is the neighbour's control port if daemons are four ports apart. The two
// processes coordinate through abstract Unix sockets, which have the same scope as ports (a network namespace) and
// disappear with their process:
//
//   PortClaim   binds "claim",      then connects to "offer" and waits until the port is released
//   PortOffer   listens on "offer", then checks that there is no "claim" before the port is bound
//
// Each side announces itself before it looks for the other, so at least one sees the other even if they start together.
// Both are best effort: if they fail, binding the port reports the conflict as usual.
#pragma once

#include <functional>
#include <string>

#include "base/runtime/event_loop.h"
#include "base/runtime/unique_fd.h"

namespace gfs::bus {

// Owned by main(), from before the node binds its control port until the process exits.
class PortClaim {
 public:
  // Blocks for up to 10 s for each daemon that has to release the port. Does nothing unless `control` is a TCP address.
  explicit PortClaim(const std::string& control);

 private:
  UniqueFd socket_;
};

// Owned by HttpService; the loop's thread.
class PortOffer {
 public:
  // `release` must close the port. It is called when a process of the same user, or of root, claims it.
  PortOffer(EventLoop& loop, const std::string& host, int port, std::function<void()> release);
  ~PortOffer();
  PortOffer(const PortOffer&) = delete;
  PortOffer& operator=(const PortOffer&) = delete;

  // If true, another daemon is about to bind the port or has bound it, and the caller must not.
  bool claimed() const;

 private:
  void accept_claims();

  EventLoop& loop_;
  const std::string host_;
  const int port_;
  const std::function<void()> release_;
  UniqueFd socket_;
  EventLoop::WatchId watch_ = 0;
};

}  // namespace gfs::bus
