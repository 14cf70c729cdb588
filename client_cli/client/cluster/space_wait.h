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

  // Returns true if the error is caused by full disks, and such errors have continued for kWait.
  bool is_over(const Error& error, Instant now) {
    const auto is_full = [](const Reason& one) { return one.reason.contains("no_space: "); };
    if (error.code != Code::not_enough_servers || std::ranges::none_of(error.why, is_full)) return false;
    if (!since_ || now - last_ > kWait / 3) since_ = now;
    last_ = now;
    return now - *since_ >= kWait;
  }

 private:
  std::optional<Instant> since_;
  Instant last_{};
};

}  // namespace gfs::client
