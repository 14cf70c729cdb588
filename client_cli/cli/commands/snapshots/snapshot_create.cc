#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/snapshots/snapshot_names.h"
#include "client_cli/cli/session/real_path.h"
#include "client_cli/cli/session/request_option.h"

namespace gfs::cli {

namespace {

Result<int> run_snapshot_create(Session& session, const Arguments& arguments) {
  Result<std::string> source = session.path(arguments[0]);
  if (!source) return fail(std::move(source));
  const std::string& text = arguments[1];
  const bool named = !text.starts_with('/') || text.starts_with(snapshot_path(""));
  if (!named && arguments.has("lock"))
    return fail(Code::invalid_argument, "--lock needs a NAME: a writable copy cannot be locked");
  Result<std::string> target = named ? snapshot_name(text) : session.path(text);
  if (!target) return fail(std::move(target));
  if (named) source = real_path(session, *source);
  if (!source) return fail(std::move(source));
  return make_snapshot(session, arguments, *source, *target);
}

}  // namespace

const Command kSnapshotCreate{
    .name = "snapshot create",
    .group = "Snapshots",
    .usage = "SOURCE NAME|PATH [--lock]",
    .summary = "snapshot or clone a file or directory",
    .help =
        "With NAME, creates a read-only snapshot at /.snapshots/NAME. With PATH, creates\n"
        "a writable copy; PATH needs a leading slash, even in the shell. Writes to SOURCE\n"
        "pause briefly. Chunks are shared until either side writes to them\n"
        "(copy-on-write).\n"
        "Piped output is tab-separated: path, files, directories and chunks.\n"
        "Example: snapshot create /logs monday",
    .options = with_request_options({{0, "lock", "", "keep the snapshot until an admin unlocks it (role admin)"}}),
    .arguments_min = 2,
    .arguments_max = 2,
    .run = run_snapshot_create,
    .takes = {Takes::path, Takes::text},
};

}  // namespace gfs::cli
