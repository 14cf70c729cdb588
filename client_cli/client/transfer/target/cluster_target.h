// The Target for a directory of a cluster.
#pragma once

#include "client_cli/client/transfer/target/target.h"

namespace gfs::transfer {

// The Filesystem outlives the target. `path` is that of the top, or empty.
std::unique_ptr<Target> cluster_target(Filesystem& filesystem, std::string path);

}  // namespace gfs::transfer
