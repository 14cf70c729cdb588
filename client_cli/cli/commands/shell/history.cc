#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

Result<int> run_history(Session& session, const Arguments&) {
  std::size_t number = 0;
  for (const std::string& line : session.history()) {
    ++number;
    if (session.out().json()) {
      session.out().object({{"number", number}, {"line", line}});
    } else {
      session.out().line(fmt::format("{:5}  {}", number, session.out().name(line)));
    }
  }
  return kOk;
}

}  // namespace

const Command kHistory{
    .name = "history",
    .group = "Shell",
    .usage = "",
    .summary = "list the command history, oldest first",
    .help =
        "The history is stored in ~/.local/state/gfs-cli/history. Lines that begin with a\n"
        "space are not stored.\n"
        "Example: history",
    .options = {},
    .run = run_history,
    .shell_only = true,
};

}  // namespace gfs::cli
