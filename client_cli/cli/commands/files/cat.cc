#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/each_path.h"
#include "client_cli/cli/commands/files/incomplete_option.h"
#include "client_cli/cli/transfer/remote_stream.h"

namespace gfs::cli {

namespace {

Result<int> run_cat(Session& session, const Arguments& arguments) {
  Result<std::uint64_t> from = arguments.number("offset", 0, 0, UINT64_MAX / 2);
  if (!from) return fail(std::move(from));
  const std::optional<std::uint64_t> start = arguments.has("offset") ? std::optional(*from) : std::nullopt;
  return for_each_path(session, "cat", arguments.rest(), [&](const std::string& path) {
    return write_to_output(session, path, start, accept_for_printing(arguments, session.out()));
  });
}

}  // namespace

const Command kCat{
    .name = "cat",
    .group = "Files",
    .usage = "PATH... [--offset N] [--incomplete]",
    .summary = "write files to standard output",
    .help =
        "Writes the bytes unchanged and adds nothing. Of a file with a retention policy,\n"
        "it writes the part that is still kept.\n"
        "If a file is being rewritten, or changes during the read other than by growing,\n"
        "the command writes what it has read and then fails with status 4.\n"
        "Example: cat /logs/today | grep error",
    .options = {{0, "offset", "N", "start at this byte offset"}, kIncompleteOption},
    .arguments_min = 1,
    .arguments_max = kManyArguments,
    .run = run_cat,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
