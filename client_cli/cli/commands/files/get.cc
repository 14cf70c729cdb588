#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <map>

#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/files/update_options.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/paths.h"
#include "client_cli/cli/transfer/local/local_attributes.h"
#include "client_cli/cli/transfer/local/local_steps.h"
#include "client_cli/cli/transfer/local/local_tree.h"
#include "client_cli/cli/transfer/remote_stream.h"
#include "client_cli/cli/transfer/remote_tree.h"
#include "client_cli/cli/transfer/walk.h"

namespace gfs::cli {

namespace {

Destination destination_here(const std::string& text) {
  struct stat found{};
  Destination destination{text, Destination::Is::missing, text.size() > 1 && text.ends_with('/')};
  if (::stat(text.c_str(), &found) == 0) {
    destination.is = S_ISDIR(found.st_mode) ? Destination::Is::directory : Destination::Is::other;
  }
  return destination;
}

// Writes a file into a device, fifo or socket, which stays what it is. Waits for the reader of a fifo.
Result<int> get_into(Session& session, const std::string& path, const std::string& local) {
  RemoteReader reader(session);
  Result<> opened = reader.open(path);
  if (!opened) return fail(std::move(opened));
  const int target = ::open(local.c_str(), O_WRONLY | O_CLOEXEC);
  if (target < 0 && errno == EINTR) return fail(Code::cancelled, "interrupted");
  if (target < 0) return fail(local_error(local, errno));
  std::uint64_t size = 0;
  Result<> done;
  while (done) {
    Result<Bytes> piece = reader.next();
    if (!piece) done = fail(std::move(piece));
    if (!piece || piece->empty()) break;
    size += piece->size();
    const int number = write_all(target, piece->view());
    if (number != 0) done = fail(local_error(local, number));
  }
  ::close(target);
  if (!done) return fail(std::move(done));
  if (session.out().json()) session.out().object({{"path", path}, {"local", local}, {"files", 1}, {"size", size}});
  return kOk;
}

class Get {
 public:
  Get(Session& session, const Arguments& arguments, Choice choice, const std::string& local)
      : session_(session),
        target_(destination_here(local)),
        recursive_(arguments.has("recursive")),
        several_(arguments.count() > 2),
        choice_(choice),
        dry_run_(arguments.has("dry-run")),
        salvage_(arguments.has("salvage")) {}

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
    // "." and "DIR/" are always places to put it into. With --delete a wrong guess would delete other files.
    const bool into = target_.path == "." || !choice_.update || choice_.remove;
    const auto is_copy = [&] { return is_copy_of(*source, name); };
    Result<std::string> to =
        path_in(target_, {name, directory, contents}, several_, into ? nullptr : std::function<bool()>(is_copy));
    if (!to) return fail(here(std::move(to).error()));
    Result<Tree> tree = remote_tree(session_, *info);
    if (!tree) return fail(std::move(tree));
    for (Node& node : tree->nodes) node.attributes = attributes_here(node.attributes, node.type);
    if (choice_.remove && holds_cluster(*to))
      return fail(Code::refused, "{} holds the cluster of --local: --delete would delete it", *to);
    Result<Tree> there = local_tree_or_nothing(*to);
    if (!there) return fail(std::move(there));
    const std::size_t refused = plan_.refused.size();
    plan_.add(*tree, *there, choice_);
    for (std::size_t i = refused; i < plan_.refused.size(); ++i) {
      plan_.refused[i].second = here(std::move(plan_.refused[i].second));
    }
    if (path_.empty()) path_ = *source;
    if (!several_) to_ = *to;
    if (directory) {
      continued_ = fmt::format("get -r --update {} {}", quote_word(join(*source, ".")), quote_word(*to));
    }
    return {};
  }

  void refuse(const std::string& text, Error error) { plan_.refused.emplace_back(text, std::move(error)); }

  int run() {
    const bool replace = choice_.replace || choice_.update;
    LocalArrivals arrivals;
    LostByPath lost;
    Steps steps = steps_here(replace);
    steps.settle = [&arrivals] { return arrivals.appear(); };
    steps.send = [&, replace](Filesystem& filesystem, Progress& progress, Step step) {
      const LocalTarget::Onto onto{replace, step.node.name.empty()};  // links in a tree are its own
      if (!salvage_) return download(filesystem, progress, step.from, step.to, onto, arrivals);
      std::vector<Lost>* of_it = &lost[step.from];
      return salvage(filesystem, progress, step.from, step.to, onto, arrivals, of_it);
    };
    PlanOptions options{
        .verb = "get", .started = started_, .label = std::string(base_name(path_)), .dry_run = dry_run_};
    options.summary = choice_.update || ((recursive_ || several_) && session_.out().errors_to_terminal());
    if (!continued_.empty()) options.continued = several_ ? "the same with --update" : continued_;
    if (!dry_run_) open_directories(plan_);
    const std::vector<std::string> changed = changed_directories(plan_);
    const PlanDone done = run_plan(session_, std::move(plan_), steps, options);
    if (dry_run_ || done.stopped) return done.exit();
    const Result<> forced = force_directories(changed);
    if (!forced) return session_.report("get", forced.error());
    const int exit = print_done(done, lost);
    return done.exit() == kOk ? exit : done.exit();
  }

 private:
  // With --salvage: the lost parts, by file.
  using LostByPath = std::map<std::string, std::vector<Lost>>;

  // The error is about the target.
  static Error here(Error error) {
    if (error.why.empty()) error.why.push_back({"this machine", name_of(error.code)});
    return error;
  }

  // Whether the cluster in this process keeps its files there.
  bool holds_cluster(const std::string& directory) const {
    const std::string& cluster = session_.options().local;
    if (cluster.empty()) return false;
    std::error_code error;
    const std::filesystem::path above = std::filesystem::weakly_canonical(directory, error);
    const std::filesystem::path below = std::filesystem::weakly_canonical(cluster, error);
    return error || std::mismatch(above.begin(), above.end(), below.begin(), below.end()).first == above.end();
  }

  bool is_copy_of(const std::string& source, const std::string& name) {
    if (local_node(join(target_.path, name), true)) return false;
    if (local_base_name(target_.path) == name) return true;
    Result<std::vector<std::string>> there = local_names(target_.path);
    Result<std::vector<FileInfo>> infos = list(session_, source);
    if (!there || !infos) return false;
    std::vector<std::string> names;
    for (const FileInfo& info : *infos) names.emplace_back(base_name(info.path));
    return is_earlier_copy(std::move(*there), std::move(names));
  }

  // Returns kPartly if anything is lost.
  int print_done(const PlanDone& done, const LostByPath& lost) {
    Json gone = Json::array();
    for (const auto& [of, parts] : lost) {
      for (const Lost& part : parts) {
        session_.warn(fmt::format("{}: {} bytes at {} are damaged in every replica; wrote zeros instead",
                                  escape_for_terminal(of), part.size, part.offset));
        gone.push_back({{"path", of}, {"offset", part.offset}, {"size", part.size}});
      }
    }
    const int exit = gone.empty() ? kOk : kPartly;
    if (!session_.out().json() || !done.worth_telling()) return exit;
    Json json{{"path", path_},
              {"local", to_.empty() ? target_.path : to_},
              {"files", done.jobs.files},
              {"size", done.jobs.bytes}};
    if (!gone.empty()) json["lost"] = std::move(gone);
    done.add_to(json);
    session_.out().object(std::move(json));
    return exit;
  }

  Session& session_;
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  const Destination target_;
  const bool recursive_, several_;
  const Choice choice_;
  const bool dry_run_, salvage_;
  TreePlan plan_;
  std::string path_;       // of the first source
  std::string to_;         // of a single one
  std::string continued_;  // the command that goes on
};

// A device, fifo or socket. A disk is written to only with -f.
bool takes_bytes(const std::string& local, bool force) {
  struct stat found{};
  if (::stat(local.c_str(), &found) != 0 || S_ISDIR(found.st_mode) || S_ISREG(found.st_mode)) return false;
  return force || !S_ISBLK(found.st_mode);
}

Result<int> run_get(Session& session, const Arguments& arguments) {
  const std::string local = arguments.count() > 1 ? arguments[arguments.count() - 1] : ".";
  const std::size_t sources = std::max<std::size_t>(1, arguments.count() - 1);
  if (local == "-" && arguments.has("salvage")) {
    return fail(Code::invalid_argument, "--salvage needs a file to write to, not -");
  }
  if (sources == 1 && (local == "-" || takes_bytes(local, arguments.has("force")))) {
    Result<std::string> path = session.path(arguments[0]);
    if (!path) return fail(std::move(path));
    if (local != "-") return get_into(session, *path, local);
    return kCat.run(session, *Arguments::parse({"--", *path}, {}));
  }
  Result<Choice> choice = choice_of(arguments);
  if (!choice) return fail(std::move(choice));
  Get get(session, arguments, *choice, local);
  for (std::size_t i = 0; i < sources; ++i) {
    Result<> added = get.add(arguments[i]);
    if (!added && sources == 1) return fail(std::move(added));
    if (!added) get.refuse(arguments[i], std::move(added).error());
  }
  return get.run();
}

}  // namespace

const Command kGet{
    .name = "get",
    .group = "Files",
    .usage = "[-f] [-r [--update [--delete]]] [--dry-run] [--salvage] PATH... [LOCAL]",
    .summary = "download files and directories",
    .help =
        "LOCAL defaults to the current directory; use - for standard output. If LOCAL is\n"
        "a directory, the files are placed in it. PATH/. means the contents of PATH.\n"
        "A file appears once it is synced to disk, with its mode, modification time and\n"
        "(for root) owner. An existing file is overwritten only with -f. If the target is\n"
        "a device or a FIFO, the data is written into it.\n"
        "--update downloads only entries whose type, size or time differs, so it also\n"
        "resumes an interrupted transfer. If most names in the directory LOCAL also exist\n"
        "in PATH, --update treats LOCAL as an earlier copy of PATH. Write PATH/. or\n"
        "LOCAL/ to avoid this guess.\n"
        "--salvage downloads a file even if some blocks are damaged in every replica. It\n"
        "writes zeros in their place, lists their positions, and exits with status 7.\n"
        "Example: get -r --update /photos ./photos-back",
    .options = {{'f', "force", "", "overwrite existing files"},
                {'r', "recursive", "", "download directories and their contents"},
                {'u', "update", "", "download only what differs; overwrites without -f"},
                {0, "delete", "", "with --update: permanently delete local entries that are not in PATH"},
                {'n', "dry-run", "", "print the planned actions without performing them"},
                {0, "salvage", "", "download the intact parts of a damaged file"}},
    .arguments_min = 1,
    .arguments_max = kSourcesMax,
    .run = run_get,
    .takes = {Takes::path, Takes::local},
};

}  // namespace gfs::cli
