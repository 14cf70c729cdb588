// SpaceWait: decides when a caller without a deadline stops waiting for a full cluster.
//
// The cluster purges its trash when it runs out of space, so a short wait can help. All calls share that wait, and fail
// immediately once it is over. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "base/result.h"
#include "base/time.h"

namespace gfs::client {

class SpaceWait {
 public:
  static constexpr Duration kWait = 15s;

  // Whether a master's error says that chunkservers are full. It has other errors for its own disk and memory.
  static bool names_full_servers(const Error& error) {
    const auto is_full = [](const Reason& one) { return one.code == Code::no_space; };
    return (error.code == Code::not_enough_servers || error.code == Code::no_space) &&
           std::ranges::any_of(error.why, is_full);
  }

  // Notes a failure for lack of space, and returns true if such failures have continued for kWait.
  bool is_over(Instant now) {
    if (!since_ || now - last_ > kWait / 3) since_ = now;
    last_ = now;
    return now - *since_ >= kWait;
  }

 private:
  std::optional<Instant> since_;
  Instant last_{};
};

}  // namespace gfs::client
