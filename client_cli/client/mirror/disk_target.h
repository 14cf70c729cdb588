// Mirrors into a directory of this machine. A worker thread does the blocking work.
#pragma once

#include "client_cli/client/mirror/tree.h"

namespace gfs::mirror {

// `path` is absolute.
Result<std::unique_ptr<Target>> disk_target(Executor& executor, std::string path);

}  // namespace gfs::mirror
