#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/snapshots/snapshot_names.h"
#include "client_cli/cli/session/request_option.h"

namespace gfs::cli {

namespace {

Result<int> run_snapshot_restore(Session& session, const Arguments& arguments) {
  // NAME, or something in it.
  std::string_view text = arguments[0];
  if (text.starts_with(snapshot_path(""))) text.remove_prefix(snapshot_path("").size());
  const std::size_t slash = text.find('/');
  Result<std::string> name = snapshot_name(text.substr(0, slash));
  if (!name) return fail(std::move(name));
  std::string_view inside = slash == std::string_view::npos ? "" : text.substr(slash);
  Result<std::string> source = session.path(snapshot_path(*name) + std::string(inside));
  if (!source) return fail(std::move(source));
  Result<std::string> target = session.path(arguments[1]);
  if (!target) return fail(std::move(target));
  return make_snapshot(session, arguments, *source, *target);
}

}  // namespace

const Command kSnapshotRestore{
    .name = "snapshot restore",
    .group = "Snapshots",
    .usage = "NAME[/PATH] TARGET",
    .summary = "create a writable copy of a snapshot",
    .help =
        "You can also restore a single file or directory from the snapshot. TARGET must\n"
        "not exist, so nothing is overwritten. The snapshot is kept. Piped output is the\n"
        "same as for `snapshot create`.\n"
        "Example: snapshot restore monday /logs-of-monday",
    .options = with_request_options(),
    .arguments_min = 2,
    .arguments_max = 2,
    .run = run_snapshot_restore,
    .takes = {Takes::snapshot, Takes::new_path},
};

}  // namespace gfs::cli
