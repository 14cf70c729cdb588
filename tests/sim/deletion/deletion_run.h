// The deletion simulation: files expire beside a mirror, snapshots, objects and a consumer group, while users bring files
// back, wall clocks step, and masters lose power or are restored. Each deletion is judged by the rules of
// docs/operations/deletion.md. Users act one at a time, so that the right outcome is known.
#pragma once

#include "tests/sim/run.h"

namespace gfs::sim {

RunResult run_deletion(const Plan& plan);

}  // namespace gfs::sim
