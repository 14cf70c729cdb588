#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

Result<int> run_clear(Session& session, const Arguments&) {
  constexpr std::string_view kHomeAndErase = "\033[H\033[2J\033[3J";  // also clears the scrollback
  if (session.out().to_terminal()) session.out().data(kHomeAndErase);
  return kOk;
}

}  // namespace

const Command kClear{
    .name = "clear",
    .group = "Shell",
    .usage = "",
    .summary = "clear the screen (also Ctrl-L)",
    .help = "Example: clear",
    .options = {},
    .run = run_clear,
    .shell_only = true,
};

}  // namespace gfs::cli
