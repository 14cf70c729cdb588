// Reports the files that stay open on a mount to the leader, so that they do not expire. This needs no session, and so it
// also works with a `reader` key.
#pragma once

#include "client_cli/mount/files/open_files.h"

namespace gfs::mount {

// Runs until it is cancelled.
Task<> report_open_files(Services* services, const OpenFiles* files);

}  // namespace gfs::mount
