#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/snapshots/snapshot_names.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

Result<int> run_snapshot_unlock(Session& session, const Arguments& arguments) {
  Result<std::string> name = snapshot_name(arguments[0]);
  if (!name) return fail(std::move(name));
  if (Result<> done = set_lock(session, {.name = *name}); !done) return fail(std::move(done));
  return kOk;
}

}  // namespace

const Command kSnapshotUnlock{
    .name = "snapshot unlock",
    .group = "Snapshots",
    .usage = "NAME",
    .summary = "allow a locked snapshot to be deleted",
    .help =
        "This needs the role admin. To unlock a schedule and all its snapshots, use\n"
        "`snapshot schedule PATH --unlock`.\n"
        "Example: snapshot unlock monday",
    .options = {},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_snapshot_unlock,
    .takes = {Takes::snapshot},
};

}  // namespace gfs::cli
