// The metrics of one member's gossip. Pure.
#pragma once

#include "base/monitoring/sheet.h"
#include "gossip/swim.h"

namespace gfs::gossip {

// If `swim` is null, gossip has not started, and all values are 0.
void add_gossip(Sheet& sheet, const Swim* swim);

}  // namespace gfs::gossip
