// IdlePace: how often a client that has nothing to do uses the network.
#pragma once

#include "client_cli/client/settings.h"

namespace gfs::client {

// The wait of a long poll that expects no news. Servers allow 30 s.
inline constexpr Duration kIdlePoll = 25s;

struct IdlePace {
  Duration ping;           // on each connection
  Duration unused;         // a connection that is needed from time to time is kept this long
  Duration learn_masters;  // between requests for the list of masters
  Duration watch_leader;   // after news, the other masters are still asked who leads for this long
  Duration mirror_report;  // between the checks and reports of a mirror
  Duration poll_log;       // after a log's last record, a mirror waits at its chunkserver for this long

  static constexpr IdlePace of(const Settings& settings) {
    if (settings.metered) return {30s, 10s, 10min, 0s, 3min, 10s};
    return {2s, 5min, 30s, 2s, 30s, 10min};
  }
};

inline bus::BusLimits bus_limits(const Settings& settings) {
  const IdlePace pace = IdlePace::of(settings);
  return {.unused = pace.unused, .unused_at_first = 10s, .ping_dialled = pace.ping};
}

}  // namespace gfs::client
