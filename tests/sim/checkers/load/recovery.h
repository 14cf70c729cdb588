// Recovery checker: after an overload, the same clients return to their former latency and throughput without help.
#pragma once

#include <string>

#include "base/time.h"

namespace gfs::sim {

// A measurement that begins this long after the overload must show the former speed.
inline constexpr Duration kSpeedReturnsWithin = 60s;

// The speed of clients under light load.
struct ClientSpeed {
  Duration latency{};     // the mean time of a small operation
  double throughput = 0;  // of large transfers, in bytes per second

  std::string text() const;
};

// Returns the violation, or an empty string if `after` is about as fast as `before`.
std::string check_recovery(const ClientSpeed& before, const ClientSpeed& after);

}  // namespace gfs::sim
