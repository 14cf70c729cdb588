// Runs one seed of the site simulation: three machines, an operator who performs procedures, and short-lived clients.
#pragma once

#include "tests/sim/plan.h"
#include "tests/sim/run.h"

namespace gfs::sim {

RunResult run_site(const Plan& plan);

}  // namespace gfs::sim
