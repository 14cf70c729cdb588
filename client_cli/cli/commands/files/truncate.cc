#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/cli/transfer/remote_tree.h"

namespace gfs::cli {

namespace {

// The length of what `cat` prints is no size of such a file. A missing file is left to the truncation,
// which may be a retry.
Result<> check_start_is_kept(Session& session, const std::string& path) {
  Result<FileInfo> file =
      session.run<FileInfo>([path](Filesystem& filesystem) { return filesystem.stat_at_master(path); });
  if (!file && file.error().code != Code::not_found) return fail(std::move(file));
  if (!file || file->begin == 0) return {};
  return fail(Code::refused,
              "the first {} bytes of {} have expired, and SIZE counts them too; check it with `stat`, and add --force",
              file->begin, path);
}

Result<int> run_truncate(Session& session, const Arguments& arguments) {
  Result<std::uint64_t> size = parse_size(arguments[1]);
  if (!size) return fail(std::move(size));
  Result<std::string> path = followed_path(session, arguments[0], true);
  if (!path) return fail(std::move(path));
  if (Result<> safe = arguments.has("force") ? Result<>() : check_start_is_kept(session, *path); !safe)
    return fail(std::move(safe));
  auto cut = [path = *path, size = *size](Filesystem& filesystem) { return filesystem.truncate(path, size); };
  Result<FileInfo> done = mutate<FileInfo>(session, arguments, 1, cut);
  if (!done) return fail(std::move(done));
  print_mutation(session, arguments, file_json(*done));
  return kOk;
}

}  // namespace

const Command kTruncate{
    .name = "truncate",
    .group = "Files",
    .usage = "PATH SIZE [--force]",
    .summary = "shrink or extend a file",
    .help =
        "An extended file is padded with zeros. The operation is ordered with the writes\n"
        "to the file, and later appends go to the new end.\n"
        "Example: truncate /logs/today 64MiB",
    .options =
        with_request_options({{'f', "force", "", "truncate a file whose start has expired; SIZE counts that part"}}),
    .arguments_min = 2,
    .arguments_max = 2,
    .run = run_truncate,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
