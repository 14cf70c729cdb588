// The options of `setpolicy` that say how long data is kept: --keep for the records of logs, --expire for whole files.
#pragma once

#include "client_cli/cli/session/command.h"

namespace gfs::cli {

Result<int> set_keep(Session& session, const Arguments& arguments);
Result<int> set_expiry(Session& session, const Arguments& arguments);

}  // namespace gfs::cli
