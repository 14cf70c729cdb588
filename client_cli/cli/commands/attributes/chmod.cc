#include "client_cli/cli/commands/attributes/attribute_change.h"
#include "client_cli/cli/commands/attributes/file_mode.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/request_option.h"

namespace gfs::cli {

namespace {

Result<int> run_chmod(Session& session, const Arguments& arguments) {
  const std::string& mode = arguments[0];
  const Result<std::int64_t> valid = changed_mode(mode, 0, false);
  if (!valid) return fail(Error(valid.error()));
  return change_attributes(session, "chmod", arguments, 1, false, [&](const FileInfo& info) -> Result<bus::Attributes> {
    Result<std::int64_t> wanted = changed_mode(mode, mode_or_default(info), info.type == FileType::directory);
    if (!wanted) return fail(std::move(wanted));
    bus::Attributes attributes;
    attributes.mode = *wanted;
    return attributes;
  });
}

}  // namespace

const Command kChmod{
    .name = "chmod",
    .group = "Files",
    .usage = "[-R] MODE PATH...",
    .summary = "change permission bits",
    .help =
        "The cluster stores the permission bits so that `get` can restore them, but it\n"
        "does not enforce them. MODE is an octal number or a list of changes such as\n"
        "u+x,go-w. If no mode was set before, changes apply to 0644 for a file and 0755\n"
        "for a directory.\n"
        "Example: chmod -R go-rwx /keys",
    .options = with_request_options({{'R', "recursive", "", "include directories and their contents"}}),
    .arguments_min = 2,
    .arguments_max = kManyArguments,
    .run = run_chmod,
    .takes = {Takes::text, Takes::path},
};

}  // namespace gfs::cli
