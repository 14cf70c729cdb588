// --trace: runs a command as one trace, fetches its spans from the nodes that it reached, and prints them on stderr.
#pragma once

#include "client_cli/cli/session/session.h"

namespace gfs::cli {

// Returns what the command returns: a trace that cannot be fetched is only a warning.
Result<int> run_traced(Session& session, std::string_view verb, const std::function<Result<int>()>& command);

}  // namespace gfs::cli
