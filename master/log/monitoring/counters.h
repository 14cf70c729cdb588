// The counters behind a master's metrics, over all its terms. No decision depends on them.
//
// They are thread-local and need no lock, because a master runs on one thread. Simulated masters share them.
#pragma once

#include <array>
#include <cstdint>

#include "base/monitoring/latencies.h"

namespace gfs::master {

struct Counters {
  std::uint64_t leader_changes = 0;
  Latencies log_syncs, checkpoints;
  std::uint64_t log_entries = 0;  // in these syncs
  WallMs checkpoint_written = 0;
  struct Ops {
    std::uint64_t ok = 0, refused = 0;
  };
  std::array<Ops, 128> ops{};                // by their place in OpBody
  std::uint64_t replayed = 0, rejected = 0;  // repeated requests
  std::uint64_t leases_extended = 0, leases_revoked = 0;
  std::uint64_t mounts_fenced = 0;
  std::uint64_t backfills = 0, lapsed_reads = 0;  // of events
  std::uint64_t alerts_sent = 0, alerts_failed = 0, alerts_dropped = 0;
};

inline constinit thread_local Counters counted;

}  // namespace gfs::master
