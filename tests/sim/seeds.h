// Runs many seeds, in this process or in several parallel ones, and reports their results in order.
//
// With `jobs` > 1 each batch of seeds runs in a forked process that sends its results through a pipe. The first failed
// seed ends the run, as if the seeds had run one after the other. If a process dies (a failed CHECK), its current seed
// has failed.
//
// The calling process must have only one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "bus/codec/fields.h"

namespace gfs::sim {

struct SeedResult {
  std::uint64_t seed = 0;
  std::vector<std::string> violations;
  std::uint64_t trace = 0;
  double virtual_seconds = 0;
  std::string counts;
  std::map<std::string, std::uint64_t> probes;               // hits of this seed; 0 for those that were not reached
  std::map<std::string, std::vector<std::int64_t>> samples;  // measurements by name, in ms unless the name says else
  GFS_FIELDS(seed, violations, trace, virtual_seconds, counts, probes, samples);
};

struct Seeds {
  std::uint64_t first = 1;
  std::uint64_t count = 1;
  unsigned jobs = 1;
  bool isolated = false;  // each seed gets its own process, and so its own copy of the caller's state
};

// `run` runs one seed; `report` gets the results in order, and returns false to stop.
void run_seeds(const Seeds& seeds, const std::function<SeedResult(std::uint64_t seed)>& run,
               const std::function<bool(const SeedResult&)>& report);

}  // namespace gfs::sim
