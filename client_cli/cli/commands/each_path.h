// Runs a command for each of its paths in turn.
#pragma once

#include <functional>

#include "client_cli/cli/session/command.h"

namespace gfs::cli {

// Validates all paths first. Continues after a failure, except after Ctrl-C or when the cluster is unreachable. Returns
// kOk, kPartly if some paths failed, or the exit status of the first failure if all failed.
Result<int> for_each_path(Session& session, std::string_view verb, const Words& texts,
                          const std::function<Result<>(const std::string& path)>& work);

}  // namespace gfs::cli
