// Mirrors into a directory of a cluster.
#pragma once

#include "client_cli/client/mirror/tree.h"

namespace gfs::mirror {

// The Filesystem outlives the target.
std::unique_ptr<Target> cluster_target(Filesystem& filesystem, std::string path);

}  // namespace gfs::mirror
