#include <cerrno>

#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/files/update_options.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/paths.h"
#include "client_cli/cli/transfer/destination.h"
#include "client_cli/cli/transfer/local/local_attributes.h"
#include "client_cli/cli/transfer/local/local_tree.h"
#include "client_cli/cli/transfer/remote_stream.h"
#include "client_cli/cli/transfer/remote_tree.h"
#include "client_cli/cli/transfer/small_files.h"
#include "client_cli/cli/transfer/walk.h"

namespace gfs::cli {

namespace {

void print_done(Session& session, const std::string& path, const PlanDone& done) {
  if (!session.out().json() || !done.worth_telling()) return;
  std::optional<RequestId> request = session.request();
  Json json{{"path", path}, {"files", done.jobs.files}, {"size", done.jobs.bytes}, {"req", nullptr}};
  if (request) json["req"] = request->text();
  done.add_to(json);
  session.out().object(std::move(json));
}

Result<int> put_stream(Session& session, const Destination& target, RemoteTarget::Settings settings) {
  if (session.input_is_script()) {
    return fail(Code::invalid_argument, "standard input is the script itself; put a file instead of -");
  }
  if (target.is == Destination::Is::directory || target.slash) {
    return fail(Code::is_a_directory, "{} is a directory; standard input needs a file's name", target.path);
  }
  if (target.is == Destination::Is::other && !settings.replace) {
    return fail(Code::already_exists, "{} exists", target.path);
  }
  if (target.is == Destination::Is::other) {
    // A stream has no mode or owner of its own: a private file stays private.
    Result<FileInfo> there = stat(session, target.path);
    if (there) settings.attributes = attributes_of(*there);
    settings.attributes.mtime_ms = bus::Attributes::kKeepTime;
    settings.attributes.mtime_ns = 0;
  }
  LocalSource source = LocalSource::borrowed(session.out().streams().input, "standard input");
  Progress progress(session.out(), "-", std::nullopt);
  RemoteWriter writer(session);
  Result<> done = writer.begin(std::move(settings));
  PlanDone sum;
  sum.jobs.files = 1;
  while (done) {
    Result<std::string> piece = source.read();
    if (!piece) return fail(std::move(piece));
    if (piece->empty()) break;
    sum.jobs.bytes += piece->size();
    progress.add(piece->size());
    done = writer.append(std::move(*piece));
  }
  if (done) done = writer.finish();
  if (!done) return fail(std::move(done));
  print_done(session, target.path, sum);
  return kOk;
}

class Put {
 public:
  Put(Session& session, const Arguments& arguments, Choice choice, Destination target, std::uint32_t replicas)
      : session_(session),
        target_(std::move(target)),
        replicas_(replicas),
        recursive_(arguments.has("recursive")),
        several_(arguments.count() > 2),
        choice_(choice),
        dry_run_(arguments.has("dry-run")),
        existing_(session, target_, arguments.count() - 1) {}

  // Plans one source.
  Result<> add(const std::string& text) {
    bool contents = false;
    std::string source = without_dot(text, contents);
    Result<Node> node = local_node(source, true);
    if (!node) return fail(std::move(node));
    if (!node->special.empty() && !recursive_) {
      return fail(Code::invalid_argument, "{} is {}, not a plain file (put - reads from a pipe)", source,
                  node->special);
    }
    const bool directory = node->special.empty() && node->type == FileType::directory;
    if (directory && !recursive_) return fail(local_error(source, EISDIR));
    contents = contents || (source.size() > 1 && source.ends_with('/'));
    const Named named{local_base_name(source), directory, contents};
    const auto is_copy = [&] { return is_copy_of(source, named.name); };
    const bool guesses = choice_.update && !choice_.remove;  // a wrong guess must not delete
    Result<std::string> path = path_in(target_, named, several_, guesses ? std::function<bool()>(is_copy) : nullptr);
    if (path) path = session_.path(*path);
    if (!path) return fail(std::move(path));
    Result<Tree> tree = directory ? local_tree(source) : Tree{source, {std::move(*node)}, {}};
    if (!tree) return fail(std::move(tree));
    Result<Tree> there = existing_.at(*path);
    if (!there) return fail(std::move(there));
    for (const Node& one : tree->nodes) {
      if (!one.special.empty()) session_.warn(fmt::format("skipped, {}: {}", one.special, join(source, one.name)));
    }
    plan_.add(*tree, *there, choice_);
    for (Error& error : tree->failed) plan_.refused.emplace_back(source, std::move(error));
    if (!several_) to_ = *path;
    // The slash makes it go on in the same place.
    if (directory)
      continued_ = fmt::format("put -r --update {} {}", quote_word(source + (source.ends_with('/') ? "" : "/")),
                               quote_word(*path));
    return {};
  }

  void refuse(const std::string& text, Error error) { plan_.refused.emplace_back(text, std::move(error)); }

  int run() {
    Steps steps = steps_in_cluster(choice_.replace || choice_.update);
    steps.send = [this](Filesystem& filesystem, Progress& progress, Step step) {
      // Links that were named are followed, those in a tree are links.
      RemoteTarget::Settings settings{step.to, choice_.replace || choice_.update, replicas_, {}};
      return upload(filesystem, progress, step.from, step.node.name.empty(), std::move(settings));
    };
    // Files that go together have the replicas that their directories want.
    if (replicas_ == 0) {
      steps.send_small = [replace = choice_.replace || choice_.update](Filesystem& filesystem, Progress& progress,
                                                                       std::vector<Step> some) {
        return upload_small(filesystem, progress, std::move(some), replace);
      };
    }
    PlanOptions options{.verb = "put",
                        .started = started_,
                        .label = std::string(base_name(to_.empty() ? target_.path : to_)),
                        .dry_run = dry_run_};
    options.summary = choice_.update || ((recursive_ || several_) && session_.out().errors_to_terminal());
    if (!continued_.empty()) options.continued = several_ ? "the same with --update" : continued_;
    const PlanDone done = run_plan(session_, std::move(plan_), steps, options);
    if (!dry_run_) print_done(session_, to_.empty() ? target_.path : to_, done);
    return done.exit();
  }

 private:
  bool is_copy_of(const std::string& source, const std::string& name) {
    if (stat(session_, join(target_.path, name))) return false;
    if (base_name(target_.path) == name) return true;
    Result<std::vector<FileInfo>> there = list(session_, target_.path);
    Result<std::vector<std::string>> names = local_names(source);
    if (!there || !names) return false;
    std::vector<std::string> found;
    for (const FileInfo& info : *there) found.emplace_back(base_name(info.path));
    return is_earlier_copy(std::move(found), std::move(*names));
  }

  Session& session_;
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  const Destination target_;
  const std::uint32_t replicas_;
  const bool recursive_, several_;
  const Choice choice_;
  const bool dry_run_;
  Existing existing_;
  TreePlan plan_;
  std::string to_;         // of a single source
  std::string continued_;  // the command that goes on
};

Result<int> run_put(Session& session, const Arguments& arguments) {
  const std::string& last = arguments[arguments.count() - 1];
  Result<std::string> path = session.path(last);
  if (!path) return fail(std::move(path));
  Result<std::uint64_t> replicas = arguments.number("rep", 0, 1, 16);
  if (!replicas) return fail(std::move(replicas));
  Result<Choice> choice = choice_of(arguments);
  if (!choice) return fail(std::move(choice));
  Result<Destination> target = destination_in_cluster(session, *path, last);
  if (!target) return fail(std::move(target));
  const auto copies = static_cast<std::uint32_t>(*replicas);
  if (arguments[0] == "-" && arguments.count() == 2) {
    return put_stream(session, *target, {target->path, arguments.has("force"), copies, {}});
  }
  Put put(session, arguments, *choice, std::move(*target), copies);
  for (std::size_t i = 0; i + 1 < arguments.count(); ++i) {
    Result<> added = put.add(arguments[i]);
    if (!added && arguments.count() == 2) return fail(std::move(added));
    if (!added) put.refuse(arguments[i], std::move(added).error());
  }
  return put.run();
}

}  // namespace

const Command kPut{
    .name = "put",
    .group = "Files",
    .usage = "[-f] [-r [--update [--delete]]] [--dry-run] [--rep N] LOCAL... PATH",
    .summary = "upload files and directories",
    .help =
        "Use - as LOCAL for standard input. If PATH is a directory, the files are placed\n"
        "in it. LOCAL/ means the contents of LOCAL. Symbolic links in a tree are stored\n"
        "as links.\n"
        "A file appears once it is complete, with its mode, modification time and (for\n"
        "root) owner. An existing file is replaced only with -f, and is then moved to the\n"
        "trash.\n"
        "--update uploads only entries whose type, size or time differs, so it also\n"
        "resumes an interrupted transfer. If most names in the directory PATH also exist\n"
        "in LOCAL, --update treats PATH as an earlier copy of LOCAL. Write LOCAL/ or\n"
        "PATH/ to avoid this guess.\n"
        "Example: put -r --update ./photos/ /photos",
    .options = {{'f', "force", "", "replace existing files"},
                {'r', "recursive", "", "upload directories and their contents"},
                {'u', "update", "", "upload only what differs; replaces without -f"},
                {0, "delete", "", "with --update: move entries that are not in LOCAL to the trash"},
                {'n', "dry-run", "", "print the planned actions without performing them"},
                {0, "rep", "N", "store N replicas instead of the cluster's default"}},
    .arguments_min = 2,
    .arguments_max = kSourcesMax,
    .run = run_put,
    .takes = {Takes::local, Takes::new_path},
};

}  // namespace gfs::cli
