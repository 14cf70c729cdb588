// The options that `consume` and `watch` share for running a command: --exec, --tries and --dead.
#pragma once

#include <string>

#include "client_cli/cli/session/arguments.h"
#include "client_cli/cli/session/session.h"
#include "client_cli/client/retry_rules.h"

namespace gfs::cli {

struct ExecOptions {
  std::string command;  // empty without --exec
  client::RetryRules retries;
};

Result<ExecOptions> exec_options(const Session& session, const Arguments& arguments);

}  // namespace gfs::cli
