// The clocks of a machine. They outlive the processes on it.
#pragma once

#include <string>

#include "tests/sim/environment/sim_executor.h"
#include "tests/sim/plan.h"

namespace gfs::sim {

struct MachineClock {
  Duration up{};    // uptime at world time 0
  double rate = 1;  // relative to true time
  Duration wall{};  // how far the wall clock is off
};

// Drawn from the plan's seed and the host's name. Uptimes always differ; rates and wall clocks only with the fault
// `clock`.
MachineClock clock_of(const Plan& plan, const std::string& host);
// Call it when a process starts.
void start_clock(NodeExecutor& node, const MachineClock& clock);

}  // namespace gfs::sim
