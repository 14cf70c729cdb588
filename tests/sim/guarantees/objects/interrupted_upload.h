// The site loses power while a part fills the hole between two acknowledged parts. The upload must still complete with
// the right bytes, and no replica may have a damaged block.
#pragma once

#include "tests/sim/guarantees/objects/gateways.h"

namespace gfs::sim::guarantees {

// `object` is "/BUCKET/KEY", and the bucket exists.
Task<> upload_across_power_cut(Stage& stage, Gateways& gateways, std::string object);

}  // namespace gfs::sim::guarantees
