#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/each_path.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/cli/transfer/remote_tree.h"

namespace gfs::cli {

namespace {

Result<int> run_mkdir(Session& session, const Arguments& arguments) {
  const bool parents = arguments.has("parents");
  return for_each_path(session, "mkdir", arguments.rest(), [&](const std::string& path) -> Result<> {
    auto make = [path, parents](Filesystem& filesystem) { return filesystem.make_directory(path, parents); };
    Result<FileInfo> made = mutate<FileInfo>(session, arguments, arguments.count(), make);
    const bool taken =
        !made && (made.error().code == Code::already_exists || made.error().code == Code::not_a_directory);
    if (parents && taken) {  // it may be a link to a directory
      std::string followed = path;
      Result<FileInfo> there = stat_followed(session, followed, true);
      if (there && there->type == FileType::directory) made = std::move(there);
    }
    if (!made) return fail(std::move(made));
    print_mutation(session, arguments, file_json(*made));
    return {};
  });
}

}  // namespace

const Command kMkdir{
    .name = "mkdir",
    .group = "Files",
    .usage = "[-p] PATH...",
    .summary = "create directories",
    .help = "Example: mkdir -p /logs/2026/11",
    .options = with_request_options({{'p', "parents", "", "create missing parents; do not fail if PATH exists"}}),
    .arguments_min = 1,
    .arguments_max = kManyArguments,
    .run = run_mkdir,
};

}  // namespace gfs::cli
