// A mount dies after it has overwritten a file that the other mounts have cached. The seed decides whether it has called
// fdatasync(), whether the chunkservers die too, whether a client then appends, and whether the mount is evicted.
//
// Checker `claims`: a new open shows the stored bytes immediately. Once the claim has ended, so does a descriptor that
// stayed open, and the file has a new mtime.
#pragma once

#include "tests/sim/mount/mount_faults.h"

namespace gfs::sim::mounts {

// Needs a cluster without faults, and leaves the first mount dead. The arguments outlive the task.
Task<> check_dead_writer(Scene& scene, Mounts& mounts, MountFaults& faults);

}  // namespace gfs::sim::mounts
