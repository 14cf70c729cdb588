#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/disk/posix_file.h"
#include "base/runtime/child_process.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/monitoring/nodes.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

constexpr const char* kBundleFolder = "gfs-support";

// Holds the files of a report in a private directory next to the archive, until they are archived.
class Bundle {
 public:
  explicit Bundle(std::filesystem::path folder) : folder_(std::move(folder)) {}
  Bundle(const Bundle&) = delete;
  Bundle& operator=(const Bundle&) = delete;
  ~Bundle() {
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
  }

  std::filesystem::path place(const std::string& name) const {
    std::filesystem::path path = folder_ / kBundleFolder / name;
    std::error_code ignored;  // a failure shows up when the file is written
    std::filesystem::create_directories(path.parent_path(), ignored);
    return path;
  }
  Result<> add(const std::string& name, std::string_view text) const {
    if (std::ofstream(place(name)) << text << std::flush) return {};
    return errno_failure(errno, "write", place(name).native());
  }
  Result<> pack(const std::filesystem::path& archive) const {
    const std::filesystem::path half = folder_ / ("new-" + archive.filename().native());
    Result<> packed = run_child({.words = {"tar", "-caf", half, "-C", folder_, kBundleFolder}, .patience = 5min});
    if (packed && ::rename(half.c_str(), archive.c_str()) != 0) return errno_failure(errno, "write", archive.native());
    return packed;
  }

  std::vector<std::string> missing;

 private:
  const std::filesystem::path folder_;
};

// Adds the output of these commands, including their errors.
Result<> add_cluster(Session& session, Bundle& bundle) {
  for (const std::string_view verb :
       {"status", "health", "master ls", "server ls", "repair status", "gc status", "gossip"}) {
    std::string name = fmt::format("cluster/{}.json", verb);
    std::ranges::replace(name, ' ', '_');
    const Descriptor file(::open(bundle.place(name).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0666), name);
    if (file.number() < 0) return errno_failure(errno, "write", name);
    Words words{std::string(verb.substr(0, verb.find(' '))), "--json"};
    if (verb.contains(' ')) words.emplace(words.begin() + 1, verb.substr(verb.find(' ') + 1));
    const Streams before = session.out().redirect({session.out().streams().input, file.number(), file.number()});
    (void)execute(session, words);
    session.out().redirect(before);
  }
  return {};
}

std::string folder_of_node(const ClusterNode& node) {
  std::string name = node.role + "-" + node.name;
  std::ranges::replace_if(
      name, [](unsigned char one) { return std::isalnum(one) == 0 && one != '.' && one != '_'; }, '-');
  return name;
}

// Skips a node after its first failure. Returns the number of nodes that delivered all parts.
Result<std::size_t> add_nodes(Session& session, std::vector<ClusterNode> nodes, Bundle& bundle) {
  for (const std::string file : {"system.txt", "settings.toml", "log.txt", "status.json", "metrics.txt"}) {
    auto answers = ask_nodes(session, nodes, bus::AskReport{file.substr(0, file.find('.'))});
    if (!answers) return fail(std::move(answers));
    const auto denied = [](const auto& one) { return !one && one.error().code == Code::not_allowed; };
    if (!answers->empty() && std::ranges::all_of(*answers, denied)) return fail(std::move(answers->front()));
    const std::vector<ClusterNode> asked = std::exchange(nodes, {});
    for (std::size_t i = 0; i < asked.size(); ++i) {
      const Result<bus::AskReport::Reply>& answer = (*answers)[i];
      if (!answer) {
        bundle.missing.push_back(fmt::format("{} {}: {}", asked[i].role, asked[i].name, answer.error().message));
        continue;
      }
      Result<> added = bundle.add(folder_of_node(asked[i]) + "/" + file, answer->payload.view());
      if (!added) return fail(std::move(added));
      nodes.push_back(asked[i]);
    }
  }
  return nodes.size();
}

Result<std::size_t> fill_bundle(Session& session, Words names, Bundle& bundle) {
  auto listed = session.run<std::vector<ClusterNode>>(list_nodes);
  if (Result<> added = listed ? add_cluster(session, bundle) : Result<>(); !added) return fail(std::move(added));
  if (!listed) {  // continue, because this is when a report is needed most
    bundle.missing.push_back("the list of nodes: " + listed.error().message);
    auto masters = session.run<Words>(
        [](Filesystem& filesystem) -> Task<Words> { co_return filesystem.parts().context.master.addresses(); });
    if (!masters) return fail(std::move(masters));
    names.insert(names.end(), masters->begin(), masters->end());
  }
  Result<std::vector<ClusterNode>> named = named_nodes(session, names);
  if (!named) return fail(std::move(named));
  std::vector<ClusterNode> nodes = listed.value_or(std::vector<ClusterNode>());
  for (const ClusterNode& one : *named) {
    if (std::ranges::count(nodes, one.address, &ClusterNode::address) == 0) nodes.push_back(one);
  }
  Result<std::size_t> count = add_nodes(session, std::move(nodes), bundle);
  if (count == 0u && !listed) return fail(std::move(listed));
  return count;
}

Result<int> run_support(Session& session, const Arguments& arguments) {
  if (!session.options().local.empty())
    return fail(Code::invalid_argument, "with --local there are no daemons to ask: the log is {}/servers.log",
                session.options().local);
  std::error_code unknown;
  const std::filesystem::path archive = std::filesystem::absolute(arguments[0], unknown);
  if (std::filesystem::exists(archive, unknown) &&
      (!arguments.has("force") || !std::filesystem::is_regular_file(archive, unknown)))
    return fail(Code::already_exists, "{} exists; -f replaces a file", arguments[0]);
  std::string folder = archive.parent_path() / ".gfs-support-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr) return errno_failure(errno, "write", arguments[0]);
  Bundle bundle(folder);
  Result<std::size_t> count = fill_bundle(session, {arguments.rest().begin() + 1, arguments.rest().end()}, bundle);
  if (!count) return fail(std::move(count));
  std::string about = "made by gfs-cli " GFS_VERSION "\n";
  for (const std::string& one : bundle.missing) {
    about += "missing: " + one + "\n";
    session.warn("missing: " + one);
  }
  Result<> done = bundle.add("about.txt", about);
  if (done) done = bundle.pack(archive);
  if (!done) return fail(std::move(done));
  if (session.out().json()) {
    session.out().object({{"file", arguments[0]}, {"nodes", *count}, {"missing", bundle.missing}});
  } else {
    session.out().note(fmt::format("{}: {} nodes. It has addresses and may have names of files, but no keys",
                                   escape_for_terminal(arguments[0]), *count));
  }
  return bundle.missing.empty() ? kOk : kPartly;
}

}  // namespace

const Command kSupport{
    .name = "support",
    .group = "Monitoring",
    .usage = "[-f] FILE [HOST:PORT...]",
    .summary = "collect diagnostics for a bug report",
    .help =
        "Writes a tar archive, compressed according to its file extension. It contains\n"
        "the cluster's status and, for each master and chunkserver, the version, settings\n"
        "(without secrets), recent log and metrics. Give addresses to include other\n"
        "nodes, such as shadows, or chunkservers while no master responds. Exits with\n"
        "status 7 if the archive was written but some nodes are missing from it.\n"
        "Example: support report.tar.gz",
    .options = {{'f', "force", "", "overwrite FILE"}},
    .arguments_min = 1,
    .arguments_max = kManyArguments,
    .run = run_support,
    .takes = {Takes::local},
};

}  // namespace gfs::cli
