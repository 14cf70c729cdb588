#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/each_path.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/session/request_option.h"

namespace gfs::cli {

namespace {

Result<int> run_mkdir(Session& session, const Arguments& arguments) {
  const bool parents = arguments.has("parents");
  return for_each_path(session, "mkdir", arguments.rest(), [&](const std::string& path) -> Result<> {
    auto make = [path, parents](Filesystem& filesystem) { return filesystem.make_directory(path, parents); };
    Result<FileInfo> made = mutate<FileInfo>(session, arguments, arguments.count(), make);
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
    .arguments_max = 1000,
    .run = run_mkdir,
};

}  // namespace gfs::cli
