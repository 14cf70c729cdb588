// A new leader has no counts of a large chunk table, and would report that no chunk is lost and that any repair fits.
#pragma once

#include "base/runtime/executor.h"
#include "master/cluster/repair/chunk_census.h"
#include "master/cluster/space/space_outlook.h"

namespace gfs::master {

// Counts without resting, but lets other work run between the pieces. It waits for no server, and returns immediately if
// the counts are as good as the servers' reports allow. Concurrent callers share the work. The arguments outlive the task.
Task<> complete_first_counts(Executor* executor, ChunkCensus* census, SpaceOutlook* outlook);

}  // namespace gfs::master
