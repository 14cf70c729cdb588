#include "client_cli/cli/commands/attributes/attribute_change.h"
#include "client_cli/cli/commands/attributes/file_mode.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/request_option.h"

namespace gfs::cli {

namespace {

Result<int> run_chown(Session& session, const Arguments& arguments) {
  const Result<bus::Attributes> owner = owner_of(arguments[0]);
  if (!owner) return fail(Error(owner.error()));
  return change_attributes(session, "chown", arguments, 1, true, [&](const FileInfo&) { return owner; });
}

}  // namespace

const Command kChown{
    .name = "chown",
    .group = "Files",
    .usage = "[-R] USER[:GROUP] PATH...",
    .summary = "change the owner and group",
    .help =
        "The cluster stores the numeric ids so that `get` can restore them when run as\n"
        "root, but it does not enforce them. Names are resolved on this machine. Use\n"
        ":GROUP to change only the group.\n"
        "Example: chown -R www-data:www-data /site",
    .options = with_request_options({{'R', "recursive", "", "include directories and their contents"}}),
    .arguments_min = 2,
    .arguments_max = kManyArguments,
    .run = run_chown,
    .takes = {Takes::text, Takes::path},
};

}  // namespace gfs::cli
