// Instants and durations of a node's own clock.
//
// An Instant is monotonic and also counts the time in suspend (CLOCK_BOOTTIME). It has no meaning on another node, so
// it is never sent: a message carries the remaining time of a deadline. Wall time (milliseconds since 1970, UTC) is for
// people: mtimes, logs.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace gfs {

using Duration = std::chrono::nanoseconds;

struct NodeClock {
  using duration = Duration;
  using rep = Duration::rep;
  using period = Duration::period;
  using time_point = std::chrono::time_point<NodeClock, Duration>;
  static constexpr bool is_steady = true;
};

using Instant = NodeClock::time_point;

using namespace std::chrono_literals;

inline std::int64_t to_ms(Duration d) { return std::chrono::duration_cast<std::chrono::milliseconds>(d).count(); }
inline double to_seconds(Duration d) { return std::chrono::duration<double>(d).count(); }

using WallMs = std::int64_t;

// Durations as messages carry them. A value from the network may be anything, so from_us() returns at most a day.
inline std::uint64_t to_us(Duration duration) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(duration / 1us, 0));
}
inline Duration from_us(std::uint64_t us) { return std::chrono::microseconds(std::min(us, to_us(24h))); }

}  // namespace gfs
