#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

Result<int> run_pwd(Session& session, const Arguments&) {
  if (session.out().json()) {
    session.out().object({{"path", session.directory()}});
  } else {
    session.out().line(session.out().name(session.directory()));
  }
  return kOk;
}

}  // namespace

const Command kPwd{
    .name = "pwd",
    .group = "Shell",
    .usage = "",
    .summary = "print the current directory",
    .help = "Example: pwd",
    .options = {},
    .run = run_pwd,
    .shell_only = true,
};

}  // namespace gfs::cli
