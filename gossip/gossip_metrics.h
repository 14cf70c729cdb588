// The metrics of one member's gossip. Pure.
#pragma once

#include "base/monitoring/sheet.h"
#include "gossip/swim.h"

namespace gfs::gossip {

// `swim`: null: it has not begun, and all figures are 0.
void add_gossip(Sheet& sheet, const Swim* swim);

}  // namespace gfs::gossip
