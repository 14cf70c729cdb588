// The metrics that every master has, whether it leads or not: its group, its log, its memory, its events.
#pragma once

#include "base/monitoring/sheet.h"
#include "master/replica.h"

namespace gfs::master {

// After Replica::start().
void add_replica(Sheet& sheet, Replica& replica);

}  // namespace gfs::master
