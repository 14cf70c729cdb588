// The procedure `objects`: S3 clients use two gateways beside a mount, while gateways are killed and machines lose power.
#pragma once

#include "tests/sim/guarantees/stage.h"

namespace gfs::sim::guarantees {

// Returns the number of reads and changes that it has checked.
Task<std::uint64_t> store_objects(Stage& stage);

}  // namespace gfs::sim::guarantees
