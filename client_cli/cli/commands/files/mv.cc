#include <functional>
#include <set>

#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/cli/transfer/destination.h"
#include "client_cli/cli/transfer/remote_tree.h"
#include "client_cli/cli/transfer/shown_copy.h"
#include "client_cli/cli/transfer/walk.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

Result<FileInfo> rename(Session& session, const Arguments& arguments, std::string source, std::string target) {
  bool replace = arguments.has("force");
  auto work = [source, target, replace](Filesystem& filesystem) { return filesystem.rename(source, target, replace); };
  return mutate<FileInfo>(session, arguments, arguments.count() - 1, work);
}

Result<> move_one(Session& session, const Arguments& arguments, const std::string& text, const Destination& target) {
  Result<std::string> source = session.path(text);
  if (!source) return fail(std::move(source));
  const bool several = arguments.count() > 2;
  Named named{std::string(base_name(*source))};
  if (target.is == Destination::Is::missing && target.slash) {
    Result<FileInfo> info = stat_for_change(session, *source);
    if (!info) return fail(std::move(info));
    named.directory = info->type == FileType::directory;
  }
  const bool itself = *source == target.path && !several;
  Result<std::string> path = itself ? target.path : path_in(target, named, several);
  if (!path) return fail(std::move(path));
  Result<FileInfo> moved = rename(session, arguments, *source, *path);
  // A repeat may find the source itself at the target: then the first try did not move it into a directory.
  bool again = *path != target.path && !moved && moved.error().code == Code::conflict && arguments.has("req");
  if (again) moved = rename(session, arguments, *source, target.path);
  if (!moved) return fail(std::move(moved));
  print_mutation(session, arguments, file_json(*moved));
  return {};
}

Result<int> run_mv(Session& session, const Arguments& arguments) {
  const std::string& last = arguments[arguments.count() - 1];
  Result<std::string> path = session.path(last);
  if (!path) return fail(std::move(path));
  Result<Destination> target = destination_in_cluster(session, *path, last, true);
  if (!target) return fail(std::move(target));
  // A link that leads to no directory is a name like any other.
  if (target->is != Destination::Is::directory) target->path = *path;
  JobsDone done;
  std::set<std::string, std::less<>> names;  // of those that were moved: a second one would replace the first
  for (std::size_t i = 0; i + 1 < arguments.count(); ++i) {
    const std::string name(base_name(arguments[i]));
    Result<> moved = fail(Code::already_exists, "{}: another source has this name", arguments[i]);
    if (!names.contains(name)) moved = move_one(session, arguments, arguments[i], *target);
    if (moved) names.insert(name);
    if (moved) {
      ++done.files;
      continue;
    }
    if (arguments.count() == 2 || moved.error().code == Code::cancelled) return fail(std::move(moved));
    session.report("mv", moved.error());
    done.note_failure(moved.error().code);
  }
  return exit_of(done);
}

}  // namespace

const Command kMv{
    .name = "mv",
    .group = "Files",
    .usage = "[-f] SOURCE... TARGET",
    .summary = "move or rename files and directories",
    .help =
        "Each rename is atomic. If TARGET is a directory, the sources are moved into it.\n"
        "A file that -f replaces is moved to the trash.\n"
        "Example: mv /logs/today /logs/2026-11-24",
    .options = with_request_options({{'f', "force", "", "replace an existing file"}}),
    .arguments_min = 2,
    .arguments_max = kManyArguments,
    .run = run_mv,
    .takes = {Takes::path, Takes::new_path},
};

}  // namespace gfs::cli
