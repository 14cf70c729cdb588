// The counters behind a chunkserver's metrics. No decision depends on them.
//
// They are thread-local and need no lock, because a server runs on one thread. Simulated servers share them.
#pragma once

#include <cstdint>

#include "base/monitoring/sheet.h"
#include "bus/messages/monitoring.h"

namespace gfs::chunkserver {

struct Counters {
  std::uint64_t read_bytes = 0;
  std::uint64_t primary_bytes = 0, secondary_bytes = 0, cloned_bytes = 0;      // written
  std::uint64_t appended = 0, repeated = 0, next_chunk = 0, not_appended = 0;  // records
  std::uint64_t gap_bytes = 0;                                                 // at the ends of full chunks
  std::uint64_t replayed_writes = 0, replayed_appends = 0, expired_writes = 0, expired_appends = 0;
  std::uint64_t evictions = 0;  // from staging
  std::uint64_t bad_reads = 0, bad_clones = 0, bad_pushes = 0;
  std::uint64_t scrubbed_blocks = 0, bad_blocks = 0;
  std::uint64_t orphans_collected = 0, stale_collected = 0;
  std::uint64_t stale_masters = 0;
  Latencies forwards, hops;
};

inline constinit thread_local Counters counted;

void add_counters(Sheet& sheet);
void add_bytes(bus::AskCounts::Reply& counts);

}  // namespace gfs::chunkserver
