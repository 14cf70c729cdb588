#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/snapshots/snapshot_names.h"
#include "client_cli/cli/commands/trash/trash_items.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/real_path.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/transfer/rollback.h"

namespace gfs::cli {

namespace {

Result<int> restore_in_place(Session& session, const Arguments& arguments, std::string source, std::string target) {
  using Totals = transfer::Rollback::Totals;
  if (arguments.has("req") || arguments.has("show-req")) return fail(Code::invalid_argument, "-f takes no request id");
  if (session.options().stale_ok) return fail(Code::invalid_argument, "a rollback cannot use --stale-ok");
  const transfer::Rollback rollback{std::move(source), std::move(target), arguments.has("delete"),
                                    [&session](const std::string& text) { session.warn(text); }};
  Result<Totals> done =
      session.run<Totals>([&rollback](Filesystem& filesystem) { return transfer::roll_back(filesystem, rollback); });
  if (!done && exit_code(done.error().code) == kUnavailable)
    return session.report("snapshot restore", done.error(),
                          "the rollback may be incomplete; check `status`, and run it again");
  if (!done) return fail(std::move(done));
  if (session.out().json()) {
    session.out().object({{"path", rollback.target},
                          {"restored", done->restored},
                          {"removed", done->removed},
                          {"kept", done->kept},
                          {"failed", done->failed}});
  } else {
    session.out().note(fmt::format("files or whole trees: {} restored, {} removed, {} newer ones kept", done->restored,
                                   done->removed, done->kept));
  }
  return done->failed > 0 ? kPartly : kOk;
}

// Follows a link to the path that the snapshot was taken of, and refuses a target above or below that path.
Result<std::string> rollback_target(Session& session, const std::string& name, const std::string& inside,
                                    const std::string& target) {
  const Result<Snapshot> snapshot = find_snapshot(session, name);
  if (!snapshot && snapshot.error().code != Code::not_found) return fail(snapshot.error());
  if (!snapshot || snapshot->source.empty()) return target;
  const std::string origin = session.path(snapshot->source + inside).value_or(target);
  if (origin == target) return target;
  if (Result<std::string> real = real_path(session, target); !real || *real == origin) return real;
  Result<bool> is_mistake = is_at_or_below(origin, target);
  if (is_at_or_below(target, origin)) {  // a path that the snapshot lacks may be a writable copy of it
    const Result<std::string> then = session.path(snapshot_path(name) + inside + "/" + target.substr(origin.size()));
    if (!then) return fail(then.error());
    is_mistake = session.run<bool>([&](Filesystem& filesystem) { return filesystem.exists(*then); });
  }
  if (!is_mistake) return fail(std::move(is_mistake));
  if (!*is_mistake) return target;
  return fail(Code::invalid_argument, "this is a snapshot of {}, so it would replace other files in {}", origin,
              target);
}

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
  if (arguments.has("force")) {
    target = rollback_target(session, *name, std::string(inside), *target);
    if (!target) return fail(std::move(target));
    return restore_in_place(session, arguments, *source, *target);
  }
  if (arguments.has("delete")) return fail(Code::invalid_argument, "--delete needs -f");
  return make_snapshot(session, arguments, *source, *target);
}

}  // namespace

const Command kSnapshotRestore{
    .name = "snapshot restore",
    .group = "Snapshots",
    .usage = "[-f [--delete]] NAME[/PATH] TARGET",
    .summary = "create a writable copy of a snapshot",
    .help =
        "You can also restore a single file or directory from the snapshot. Without -f,\n"
        "TARGET must not exist, and piped output is the same as for `snapshot create`.\n"
        "The snapshot is kept. Files that would expire immediately are not restored.\n"
        "With -f, an existing TARGET is rolled back in place, so its policies, consumer\n"
        "groups and mirrors continue. Replaced files go to the trash.\n"
        "Example: snapshot restore monday /logs-of-monday",
    .options = with_request_options({{'f', "force", "", "roll an existing TARGET back"},
                                     {0, "delete", "", "with -f: move entries that the snapshot lacks to the trash"}}),
    .arguments_min = 2,
    .arguments_max = 2,
    .run = run_snapshot_restore,
    .takes = {Takes::snapshot, Takes::new_path},
};

}  // namespace gfs::cli
