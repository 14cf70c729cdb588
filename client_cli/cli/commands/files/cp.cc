#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/files/update_options.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/paths.h"
#include "client_cli/cli/transfer/remote_tree.h"

namespace gfs::cli {

namespace {

class Copy {
 public:
  Copy(Session& session, const Arguments& arguments, Destination target)
      : session_(session),
        target_(std::move(target)),
        recursive_(arguments.has("recursive")),
        several_(arguments.count() > 2),
        replace_(arguments.has("force")),
        existing_(session, target_, arguments.count() - 1) {}

  // Plans one source.
  Result<> add(const std::string& text) {
    bool contents = false;
    Result<std::string> source = session_.path(without_dot(text, contents));
    if (!source) return fail(std::move(source));
    const std::string name(base_name(*source));
    Result<FileInfo> info = stat_followed(session_, *source);
    if (!info) return fail(std::move(info));
    const bool directory = info->type == FileType::directory;
    if (directory && !recursive_) return fail(Code::is_a_directory, "{} is a directory", *source);
    Result<std::string> path = path_in(target_, {name, directory, contents}, several_);
    if (!path) return fail(std::move(path));
    const bool inside = *source == "/" || path->starts_with(*source + "/");
    if (*path == *source || (directory && inside)) {
      return fail(Code::invalid_argument, "{} cannot be copied to itself: {}", *source, *path);
    }
    Result<Tree> tree = remote_tree(session_, *info);
    if (!tree) return fail(std::move(tree));
    Result<Tree> there = existing_.at(*path);
    if (!there) return fail(std::move(there));
    plan_.add(*tree, *there, {.replace = replace_});
    if (!several_) to_ = *path;
    return {};
  }

  void refuse(const std::string& text, Error error) { plan_.refused.emplace_back(text, std::move(error)); }

  int run() {
    Steps steps = steps_in_cluster(replace_);
    steps.send = [this](Filesystem& filesystem, Progress& progress, Step step) {
      return copy(filesystem, progress, step.from, {step.to, replace_, step.node.replicas, {}});
    };
    const std::string to = to_.empty() ? target_.path : to_;
    PlanOptions options{.verb = "cp", .started = started_, .label = std::string(base_name(to))};
    options.summary = (recursive_ || several_) && session_.out().errors_to_terminal();
    const PlanDone done = run_plan(session_, std::move(plan_), steps, options);
    const bool prints = session_.out().json() && done.worth_telling();
    if (prints) session_.out().object({{"path", to}, {"files", done.jobs.files}, {"size", done.jobs.bytes}});
    return done.exit();
  }

 private:
  Session& session_;
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  const Destination target_;
  const bool recursive_, several_, replace_;
  Existing existing_;
  TreePlan plan_;
  std::string to_;  // of a single source
};

Result<int> run_cp(Session& session, const Arguments& arguments) {
  const std::string& last = arguments[arguments.count() - 1];
  Result<std::string> path = session.path(last);
  if (!path) return fail(std::move(path));
  Result<Destination> target = destination_in_cluster(session, *path, last);
  if (!target) return fail(std::move(target));
  Copy copy(session, arguments, std::move(*target));
  for (std::size_t i = 0; i + 1 < arguments.count(); ++i) {
    Result<> added = copy.add(arguments[i]);
    if (!added && arguments.count() == 2) return fail(std::move(added));
    if (!added) copy.refuse(arguments[i], std::move(added).error());
  }
  return copy.run();
}

}  // namespace

const Command kCp{
    .name = "cp",
    .group = "Files",
    .usage = "[-f] [-r] SOURCE... TARGET",
    .summary = "copy files within the cluster",
    .help =
        "The data passes through this machine. If TARGET is a directory, the copies are\n"
        "placed in it. Each copy keeps the replica count, mode, owner and modification\n"
        "time of its source.\n"
        "Example: cp /logs/today /backup/",
    .options = {{'f', "force", "", "overwrite existing files"},
                {'r', "recursive", "", "copy directories and their contents"}},
    .arguments_min = 2,
    .arguments_max = kSourcesMax,
    .run = run_cp,
    .takes = {Takes::path, Takes::new_path},
};

}  // namespace gfs::cli
