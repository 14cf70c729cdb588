// Runs one seed of the mount simulation: a cluster, three mounts and an ordinary client, faults, a calm phase, and checks.
#pragma once

#include "tests/sim/run.h"

namespace gfs::sim {

// `plan.procedures` selects the users, from "tree", "log", "counters", "documents", "common", "races", "snapshots" and
// "removed". If it is empty, the seed chooses.
RunResult run_mount(const Plan& plan);

}  // namespace gfs::sim
