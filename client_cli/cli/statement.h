// Runs one statement: a local program, or a command whose output may be redirected to a file or piped to a program.
#pragma once

#include "client_cli/cli/session/session.h"
#include "client_cli/cli/session/words.h"

namespace gfs::cli {

// Reports errors and returns the exit status. For a pipe, that is the command's status if it failed, and otherwise the
// program's. The command does not fail because a program such as `head` or a pager stops reading early.
int execute(Session& session, const Statement& statement);

}  // namespace gfs::cli
