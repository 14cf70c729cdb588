// The processor cores that this process may use.
#pragma once

namespace gfs {

// Returns the size of the calling thread's affinity mask. A container may have fewer cores than its host.
unsigned usable_cores();

}  // namespace gfs
