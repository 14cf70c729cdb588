// The procedure `objects`: S3 clients use two gateways beside a mount, while gateways are killed and machines lose power.
#pragma once

#include "tests/sim/guarantees/feature.h"
#include "tests/sim/guarantees/stage.h"
#include "tests/sim/guarantees/writers.h"

namespace gfs::sim::guarantees {

// Returns the number of reads and changes that it has checked.
Task<std::uint64_t> store_objects(Stage& stage);

// The same users, on a new bucket during each outage.
std::unique_ptr<Feature> buckets_in_use(Stage& stage, mounts::SystemCalls& mount);

}  // namespace gfs::sim::guarantees
