// The checker `df`: without writes, copies of chunks or lost disks, the free space that a mount shows does not fall.
//
// One thread.
#pragma once

#include "tests/sim/full_disks/chunk_watch.h"
#include "tests/sim/full_disks/writers.h"

namespace gfs::sim::full_disks {

// Removes some clips, often purges the trash, and watches `df` while their replicas go into quarantine. It may fall by
// less than one chunk, because journals grow. Call it while the writers pause.
Task<> check_quiet_period(Operator& op, Writers& writers, const ChunkWatch& watch);

}  // namespace gfs::sim::full_disks
