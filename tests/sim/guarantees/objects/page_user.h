// A user of the page for files uploads, deletes and restores a file, while a master's machine loses power.
#pragma once

#include "tests/sim/guarantees/objects/gateways.h"

namespace gfs::sim::guarantees {

// The file is either missing or whole, an acknowledged upload is there, and no upload replaces it without being told to.
Task<> use_page_across_power_cut(Stage& stage, Gateways& gateways);

}  // namespace gfs::sim::guarantees
