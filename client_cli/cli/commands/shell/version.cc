#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

Result<int> run_version(Session& session, const Arguments&) {
  if (session.out().json()) {
    session.out().object({{"program", "gfs-cli"}, {"version", GFS_VERSION}});
  } else {
    session.out().line("gfs-cli " GFS_VERSION);
  }
  return kOk;
}

}  // namespace

const Command kVersion{
    .name = "version",
    .group = "Help",
    .usage = "",
    .summary = "print the version of gfs-cli",
    .help = "Example: version",
    .options = {},
    .run = run_version,
};

}  // namespace gfs::cli
