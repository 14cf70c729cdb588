// Runs one seed of the guarantees simulation: the rules of docs/design/consistency.md on a site of three machines, with a
// mount, libraries and a queue, through power cuts of the whole site and restores.
#pragma once

#include "tests/sim/run.h"

namespace gfs::sim::guarantees {

// `plan.procedures` selects from "power_cut", "one_stays_off", "last_machine", "restore", "continuous_restore" and
// "late_retry", or is "late_restore", "expiry", "versions" or "objects".
RunResult run(const Plan& plan);

}  // namespace gfs::sim::guarantees
