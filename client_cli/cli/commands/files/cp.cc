#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/files/incomplete_option.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/transfer/remote_tree.h"
#include "client_cli/cli/transfer/shown_copy.h"
#include "client_cli/client/special_files.h"
#include "client_cli/transfer/paths.h"
#include "client_cli/transfer/transfer.h"

namespace gfs::cli {

namespace {

class Copy {
 public:
  Copy(Session& session, const Arguments& arguments, Destination destination)
      : session_(session),
        destination_(std::move(destination)),
        sources_(arguments.rest().data(), arguments.count() - 1),
        recursive_(arguments.has("recursive")),
        several_(sources_.size() > 1),
        targets_(session, destination_, sources_),
        copy_(session,
              {.kind = Route::within_cluster, .replace = arguments.has("force"), .accept = accept_of(arguments)},
              {.verb = "cp",
               .choice = {.replace = arguments.has("force")},
               .label = std::string(base_name(several_ ? destination_.path : sources_.front())),
               .sources_overlap = may_overlap(sources_)},
              (recursive_ || several_) && session.out().errors_to_terminal()),
        to_(destination_.path) {}

  Result<int> run() {
    for (const std::string& source : sources_) {
      if (copy_.stopped()) break;
      Result<> added = add(source);
      if (!added && !several_) return fail(std::move(added));
      if (!added) copy_.refuse(added.error());
    }
    const CopyDone done = copy_.finish_and_print();
    const bool prints = session_.out().json() && has_result(done);
    if (prints) session_.out().object({{"path", to_}, {"files", done.jobs.files}, {"size", done.jobs.bytes}});
    return exit_of(done);
  }

 private:
  Result<> add(const std::string& text) {
    bool contents = false;
    Result<std::string> source = session_.path(without_dot(text, contents));
    if (!source) return fail(std::move(source));
    const std::string name(base_name(*source));
    Result<FileInfo> info = stat_followed(session_, *source);
    if (!info) return fail(std::move(info));
    if (Result<> plain = client::refuse_special(*info); !plain && !recursive_) return plain;
    const bool directory = info->type == FileType::directory;
    if (directory && !recursive_) return fail(Code::is_a_directory, "{} is a directory", *source);
    const Named named{name, directory, contents};
    Result<std::string> path = path_in(destination_, named, several_);
    if (!path) return fail(std::move(path));
    std::string real = *path;
    if (destination_.is == Destination::Is::missing) {  // its directory may be reached through a link
      const Result<std::string> parent = followed_path(session_, parent_of(real), false);
      if (parent) real = join(*parent, base_name(*path));
    }
    const bool inside = *source == "/" || real.starts_with(*source + "/");
    if (*path == *source || (directory && inside)) {
      return fail(Code::invalid_argument, "{} cannot be copied to itself: {}", *source, *path);
    }
    Result<Tree> tree = remote_tree(session_, *info);
    if (!tree) return fail(std::move(tree));
    Result<Tree> there = targets_.open(*path);
    if (!there) return fail(std::move(there));
    if (!several_) to_ = *path;
    if (may_merge(destination_, named)) copy_.allow_merge();
    copy_.add(**tree, **there);
    return {};
  }

  Session& session_;
  const Destination destination_;
  const std::span<const std::string> sources_;
  const bool recursive_, several_;
  RemoteTargets targets_;
  ShownCopy copy_;
  std::string to_;  // the target of a single source, or else the destination
};

Result<int> run_cp(Session& session, const Arguments& arguments) {
  const std::string& last = arguments[arguments.count() - 1];
  Result<std::string> path = session.path(last);
  if (!path) return fail(std::move(path));
  Result<Destination> target = destination_in_cluster(session, *path, last);
  if (!target) return fail(std::move(target));
  return Copy(session, arguments, std::move(*target)).run();
}

}  // namespace

const Command kCp{
    .name = "cp",
    .group = "Files",
    .usage = "[-f] [-r] [--incomplete] SOURCE... TARGET",
    .summary = "copy files within the cluster",
    .help =
        "The data passes through this machine. If TARGET is a directory, the copies are\n"
        "placed in it. Each copy keeps the replica count, mode, owner, modification time\n"
        "and extended attributes of its source. Of a file with a retention policy, the\n"
        "part that is still kept is copied.\n"
        "Example: cp /logs/today /backup/",
    .options = {{'f', "force", "", "overwrite existing files"},
                {'r', "recursive", "", "copy directories and their contents"},
                kIncompleteOption},
    .arguments_min = 2,
    .arguments_max = kManyArguments,
    .run = run_cp,
    .takes = {Takes::path, Takes::new_path},
};

}  // namespace gfs::cli
