// `trash restore -r` and `--since`: restores all items below a path.
#pragma once

#include "client_cli/cli/session/command.h"

namespace gfs::cli {

Result<int> restore_many(Session& session, const Arguments& arguments);

}  // namespace gfs::cli
