#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/cli/transfer/remote_tree.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

Result<int> run_ln(Session& session, const Arguments& arguments) {
  const std::string& target = arguments[0];
  if (!arguments.has("symbolic")) {
    return fail(Code::invalid_argument, "hard links are not supported; use `ln -s` to create a symbolic link");
  }
  Result<std::string> path = session.path(arguments[1]);
  if (!path) return fail(std::move(path));
  Result<Destination> there = destination_in_cluster(session, *path, arguments[1], true);
  if (!there) return fail(std::move(there));
  if (there->is != Destination::Is::directory) there->path = *path;  // do not follow an existing link
  path = path_in(*there, {std::string(base_name(target))}, false);
  if (!path) return fail(std::move(path));
  auto make = [path = *path, target, replace = arguments.has("force")](Filesystem& filesystem) {
    return filesystem.make_link(path, target, {.replace = replace, .attributes = {}});
  };
  Result<FileInfo> made = mutate<FileInfo>(session, arguments, 1, make);
  if (!made) return fail(std::move(made));
  print_mutation(session, arguments, file_json(*made));
  return kOk;
}

}  // namespace

const Command kLn{
    .name = "ln",
    .group = "Files",
    .usage = "-s [-f] TARGET PATH",
    .summary = "create a symbolic link",
    .help =
        "TARGET is stored exactly as given. Without a leading slash, it is relative to\n"
        "the directory of the link. If PATH is a directory, the link is created in it.\n"
        "Example: ln -s releases/7 /site/current",
    .options = with_request_options({{'s', "symbolic", "", "create a symbolic link (hard links are not supported)"},
                                     {'f', "force", "", "replace an existing file or link"}}),
    .arguments_min = 2,
    .arguments_max = 2,
    .run = run_ln,
    .takes = {Takes::text, Takes::new_path},
};

}  // namespace gfs::cli
