// The simulation of live events: logs grow, move and are truncated while messages are lost and processes die. After each
// fault, every subscriber must know the last size of each file in its directory, and of no other.
#pragma once

#include "tests/sim/run.h"

namespace gfs::sim {

RunResult run_live(Plan plan);

}  // namespace gfs::sim
