// UnusedLinks: decides when a dialled connection that carries no messages is closed.
//
// Its pings soon cost more bytes than a new handshake, but a handshake delays the next request. So a connection is closed
// early, unless that has lately been a mistake for its address.
//
// Pure. Owned by ZmqBus.
#pragma once

#include <algorithm>
#include <map>

#include "bus/bus.h"

namespace gfs::bus {

class UnusedLinks {
 public:
  explicit UnusedLinks(const BusLimits& limits)
      : longest_(limits.unused), shortest_(std::min(limits.unused, limits.unused_at_first)) {}

  Duration sweep_interval() const { return std::min<Duration>(1min, shortest_ / 4); }
  // Called for each connection in each sweep. `last_used` is `now` for a busy one.
  bool should_close(const Address& address, Instant last_used, Instant now) {
    const bool is_needed_again = last_used_.contains(address);
    const bool closes = now - last_used > (is_needed_again ? longest_ : shortest_);
    if (closes || is_needed_again) last_used_[address] = last_used;
    return closes;
  }
  void end_sweep(Instant now) {
    std::erase_if(last_used_, [&](const auto& one) { return now - one.second > longest_; });
  }

 private:
  const Duration longest_, shortest_;
  std::map<Address, Instant> last_used_;  // of the addresses whose connection was closed early
};

}  // namespace gfs::bus
