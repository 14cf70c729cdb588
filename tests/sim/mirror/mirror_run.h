// Runs one seed of the mirror simulation: two clusters, users who change the source, faults, a calm phase, and checks.
#pragma once

#include "tests/sim/run.h"

namespace gfs::sim {

// Uses the plan's seed, duration, keys and mutant, and chooses everything else from the seed. The procedures "lapse"
// and "quota" force a short event history and a directory that the target rejects.
RunResult run_mirror(const Plan& plan);

}  // namespace gfs::sim
