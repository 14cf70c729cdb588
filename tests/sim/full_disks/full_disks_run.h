// Runs one seed of the simulation of full disks: writers fill a site, and keep a steady turnover through incidents.
#pragma once

#include "tests/sim/run.h"

namespace gfs::sim::full_disks {

RunResult run(const Plan& plan);

}  // namespace gfs::sim::full_disks
