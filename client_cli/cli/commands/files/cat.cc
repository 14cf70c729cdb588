#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/each_path.h"
#include "client_cli/cli/transfer/remote_stream.h"

namespace gfs::cli {

namespace {

Result<int> run_cat(Session& session, const Arguments& arguments) {
  Result<std::uint64_t> from = arguments.number("offset", 0, 0, UINT64_MAX / 2);
  if (!from) return fail(std::move(from));
  return for_each_path(session, "cat", arguments.rest(),
                       [&](const std::string& path) { return write_to_output(session, path, *from); });
}

}  // namespace

const Command kCat{
    .name = "cat",
    .group = "Files",
    .usage = "PATH... [--offset N]",
    .summary = "write files to standard output",
    .help =
        "Writes the bytes unchanged and adds nothing.\n"
        "Example: cat /logs/today | grep error",
    .options = {{0, "offset", "N", "start at this byte offset"}},
    .arguments_min = 1,
    .arguments_max = kManyArguments,
    .run = run_cat,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
