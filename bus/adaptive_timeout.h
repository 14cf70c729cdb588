// AdaptiveTimeout: a deadline that follows how long calls really take, between a base value and a limit.
//
// On fast disks and links it stays at its base value. Pure.
#pragma once

#include <algorithm>

#include "base/time.h"

namespace gfs::bus {

class AdaptiveTimeout {
 public:
  AdaptiveTimeout(Duration base, Duration limit) : base_(base), limit_(limit) {}

  Duration get() const { return std::clamp(2 * slowest_, base_, limit_); }
  void answered(Duration took) { slowest_ = std::max(std::min(took, limit_), slowest_ * 7 / 8); }
  // Doubles it.
  void expired() { slowest_ = get(); }

 private:
  Duration base_, limit_;
  Duration slowest_{};  // of the recent calls
};

}  // namespace gfs::bus
