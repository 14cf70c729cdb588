#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

Result<int> run_quit(Session& session, const Arguments&) {
  session.ask_to_quit();
  return kOk;
}

}  // namespace

const Command kQuit{
    .name = "quit",
    .group = "Shell",
    .usage = "",
    .summary = "exit the shell (also Ctrl-D)",
    .help = "Example: quit",
    .options = {},
    .run = run_quit,
    .shell_only = true,
};

const Command kExit{
    .name = "exit",
    .group = "Shell",
    .usage = "",
    .summary = "exit the shell",
    .help = "Example: exit",
    .options = {},
    .run = run_quit,
    .shell_only = true,
};

}  // namespace gfs::cli
