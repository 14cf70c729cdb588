
#include "base/after_effects.h"
#include "base/text.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/each_path.h"
#include "client_cli/cli/session/diagnosis.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/cli/transfer/remote_tree.h"
#include "client_cli/cli/transfer/walk.h"

namespace gfs::cli {

namespace {

Result<> set_all(Session& session, FileInfo root, std::uint32_t replicas, std::uint64_t& files, int& exit) {
  return walk(session, std::move(root), [&](const Visit& visit) -> Result<> {
    if (skip_if_too_long(session, "setrep", visit.info.path, exit)) return {};
    if (visit.info.type != FileType::file || visit.info.special != bus::SpecialFile::none) return {};
    auto set = [path = visit.info.path, replicas](Filesystem& filesystem) {
      return filesystem.set_replicas(path, replicas);
    };
    Result<FileInfo> done = session.run<FileInfo>(set);
    if (!done && done.error().code == Code::not_found) return {};  // removed meanwhile
    if (!done && files > 0)
      return fail(after_effects(std::move(done).error(), fmt::format("{} files have the new number", files)));
    if (!done) return fail(std::move(done));
    ++files;
    return {};
  });
}

Result<int> run_setrep(Session& session, const Arguments& arguments) {
  const std::string& text = arguments[0];
  const std::uint32_t replicas = parse_integer<std::uint32_t>(text).value_or(0);
  if (replicas == 0 || replicas > 8) {
    return fail(Code::invalid_argument, "{}: must be a number of replicas from 1 to 8",
                escape_for_terminal(text.substr(0, 100)));
  }
  const Words paths(arguments.rest().begin() + 1, arguments.rest().end());
  int exit = kOk;
  Result<int> all = for_each_path(session, "setrep", paths, [&](std::string path) -> Result<> {
    Result<FileInfo> there = stat_followed(session, path, true);
    if (!there) return fail(std::move(there));
    if (there->type == FileType::directory) {
      if (!arguments.has("recursive")) {
        return fail(Code::is_a_directory,
                    "{} is a directory: setrep -R for the files in it, setpolicy --replicas for new ones", path);
      }
      std::uint64_t files = 0;
      Result<> done = set_all(session, *std::move(there), replicas, files, exit);
      if (!done) return fail(std::move(done));
      if (session.out().json()) session.out().object({{"path", path}, {"replicas", replicas}, {"files", files}});
      return {};
    }
    auto set = [path, replicas](Filesystem& filesystem) { return filesystem.set_replicas(path, replicas); };
    Result<FileInfo> done = mutate<FileInfo>(session, arguments, arguments.count() - 1, set);
    if (!done) return fail(std::move(done));
    print_mutation(session, arguments, file_json(*done));
    return {};
  });
  if (!all || *all != kOk) return all;
  warn_of_missing_space(session);
  return exit;
}

}  // namespace

const Command kSetrep{
    .name = "setrep",
    .group = "Policies and quotas",
    .usage = "[-R] N PATH...",
    .summary = "change the replica count of files",
    .help =
        "The chunks are adjusted one by one in the background. Use `chunk ls` to see the\n"
        "progress.\n"
        "Example: setrep -R 2 /logs/2025",
    .options = with_request_options({{'R', "recursive", "", "include all files below directories"}}),
    .arguments_min = 2,
    .arguments_max = kManyArguments,
    .run = run_setrep,
    .takes = {Takes::text, Takes::path},
};

}  // namespace gfs::cli
