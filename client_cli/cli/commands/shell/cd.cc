#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/transfer/remote_tree.h"

namespace gfs::cli {

namespace {

Result<int> run_cd(Session& session, const Arguments& arguments) {
  const bool back = arguments.count() > 0 && arguments[0] == "-";
  Result<std::string> path =
      back ? Result<std::string>(session.directory_before()) : session.path(arguments.count() > 0 ? arguments[0] : "/");
  if (!path) return fail(std::move(path));
  std::string followed = *path;  // the prompt keeps the name of a link
  Result<FileInfo> info = stat_followed(session, followed);
  if (!info) return fail(std::move(info));
  if (info->type != FileType::directory) return fail(Code::not_a_directory, "{} is a file", *path);
  session.set_directory(*path);
  if (back) session.out().line(session.out().name(*path));
  return kOk;
}

}  // namespace

const Command kCd{
    .name = "cd",
    .group = "Shell",
    .usage = "[PATH|-]",
    .summary = "change the current directory (default /)",
    .help =
        "Paths without a leading slash are relative to the current directory. `cd -`\n"
        "returns to the previous directory. Use `lcd` to change the local directory.\n"
        "Example: cd ../logs",
    .options = {},
    .arguments_max = 1,
    .run = run_cd,
    .shell_only = true,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
