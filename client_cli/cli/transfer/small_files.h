// Small files of this machine, stored many at a time.
#pragma once

#include <vector>

#include "client_cli/cli/transfer/steps.h"

namespace gfs::cli {

// At most Filesystem::kStoredAtOnce files that were small when they were listed. Failures are those that could not be read
// or stored, and those that changed while they were read.
Task<Moved> upload_small(Filesystem& filesystem, Progress& progress, std::vector<Step> steps, bool replace);

}  // namespace gfs::cli
