// The procedure `expiry`: cameras store files in directories with limits of age and size, while machines lose power.
//
// The checker `expiry` verifies that no file goes early or out of order, that open files stay, and that the limits are
// enforced in the end. The files have mtimes of 1970.
#pragma once

#include "tests/sim/guarantees/feature.h"
#include "tests/sim/guarantees/stage.h"

namespace gfs::sim::guarantees {

// Returns the number of files that it has checked.
Task<std::uint64_t> expire_files(Stage& stage);

// The same cameras, without outages of their own.
std::unique_ptr<Feature> expiring_files(Stage& stage);

}  // namespace gfs::sim::guarantees
