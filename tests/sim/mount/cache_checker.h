// Compares what a mount shows and caches with the cluster, once nothing changes any more (checker `caches`).
#pragma once

#include "tests/sim/mount/mount_process.h"

namespace gfs::sim::mounts {

// Checks every name and status that the kernel would use without asking the Volume. Returns their number.
Task<std::size_t> check_cached_items(Scene& scene, MountProcess& process);
// Checks the files that have stayed open, and those below `directory`.
Task<> check_contents(Scene& scene, MountProcess& process, std::string directory);

}  // namespace gfs::sim::mounts
