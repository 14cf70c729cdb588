#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/snapshots/snapshot_names.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/request_option.h"

namespace gfs::cli {

namespace {

using Removed = bus::RemoveSnapshot::Reply;

Result<int> run_snapshot_rm(Session& session, const Arguments& arguments) {
  std::vector<std::string> names;
  for (const std::string& text : arguments.rest()) {
    Result<std::string> name = snapshot_name(text);
    if (!name) return fail(std::move(name));
    names.push_back(*std::move(name));
  }
  for (const std::string& name : names) {
    auto remove = [name](Filesystem& filesystem) { return filesystem.remove_snapshot(name); };
    Result<Removed> removed = mutate<Removed>(session, arguments, names.size(), remove);
    if (!removed) return fail(std::move(removed));
    print_mutation(session, arguments,
                   {{"name", name}, {"files", removed->files}, {"directories", removed->directories}});
  }
  return kOk;
}

}  // namespace

const Command kSnapshotRm{
    .name = "snapshot rm",
    .group = "Snapshots",
    .usage = "NAME...",
    .summary = "permanently delete snapshots",
    .help =
        "Snapshots are not moved to the trash. Chunks that only this snapshot uses are\n"
        "deleted, and shared chunks are kept. An admin must unlock a locked one first.\n"
        "Example: snapshot rm monday",
    .options = with_request_options(),
    .arguments_min = 1,
    .arguments_max = kManyArguments,
    .run = run_snapshot_rm,
    .takes = {Takes::snapshot},
};

}  // namespace gfs::cli
