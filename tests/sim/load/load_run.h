// Runs one seed of the load simulation: light load, an overload and light load again, on hardware without faults.
#pragma once

#include "tests/sim/plan.h"
#include "tests/sim/run.h"

namespace gfs::sim {

RunResult run_load(const Plan& plan);

}  // namespace gfs::sim
