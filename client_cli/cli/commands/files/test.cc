#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/transfer/remote_tree.h"
#include "client_cli/cli/transfer/walk.h"

namespace gfs::cli {

namespace {

Result<int> run_test(Session& session, const Arguments& arguments) {
  Result<std::string> path = session.path(arguments[0]);
  if (!path) return fail(std::move(path));
  const bool of_link = arguments.has("link");
  if (of_link &&
      (arguments.has("exists") || arguments.has("directory") || arguments.has("file") || arguments.has("zero"))) {
    return fail(Code::invalid_argument, "-L cannot be combined with other tests");
  }
  Result<FileInfo> info = of_link ? stat(session, *path) : stat_followed(session, *path);
  bool missing = !info && (info.error().code == Code::not_found || info.error().code == Code::not_a_directory);
  if (missing) return kFailed;
  if (!info) return fail(std::move(info));
  if (of_link) return info->type == FileType::link ? kOk : kFailed;
  bool directory = info->type == FileType::directory;
  const bool plain = !directory && info->special == bus::SpecialFile::none;
  if (arguments.has("directory") && !directory) return kFailed;
  if (arguments.has("file") && !plain) return kFailed;
  if (arguments.has("zero") && (!plain || info->size > 0)) return kFailed;
  return kOk;
}

}  // namespace

const Command kTest{
    .name = "test",
    .group = "Files",
    .usage = "[-e|-d|-f|-z|-L] PATH",
    .summary = "check a path: exit status 0 yes, 1 no",
    .help =
        "Prints nothing. If several options are given, all of them must be true.\n"
        "Symbolic links are followed, except by -L.\n"
        "Example: test -d /logs",
    .options = {{'e', "exists", "", "the path exists (the default)"},
                {'d', "directory", "", "the path is a directory"},
                {'f', "file", "", "the path is a file"},
                {'z', "zero", "", "the path is an empty file"},
                {'L', "link", "", "the path is a symbolic link"}},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_test,
};

}  // namespace gfs::cli
