// A cluster to try gfs on one computer: demo, demo stop and demo start.
#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>

#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/setup/services.h"
#include "client_cli/cli/demo/demo_cluster.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

std::string quoted_if_needed(const std::string& text) {
  const auto plain = [](unsigned char c) { return std::isalnum(c) != 0 || std::string_view("/._-").contains(c); };
  return std::ranges::all_of(text, plain) ? text : quoted_for_sh(text);
}

// Returns the assignments that another terminal needs besides the key, and makes the programs available to !PROGRAM.
std::string prepare_environment() {
  std::string assignments = std::getenv("GFS_MASTER") != nullptr ? " GFS_MASTER=" : "";
  // In a source tree, scripts/run sets these for the Python package.
  const char *const library = std::getenv("GFS_LIBRARY"), *const modules = std::getenv("PYTHONPATH");
  if (library != nullptr && modules != nullptr)
    assignments += fmt::format(" GFS_LIBRARY={} PYTHONPATH={}", quoted_if_needed(library), quoted_if_needed(modules));
  const std::string programs = std::filesystem::path(find_program("gfs-cli").value_or("")).parent_path();
  const char* const path = std::getenv("PATH");
  if (programs.empty() || path == nullptr || fmt::format(":{}:", path).contains(":" + programs + ":"))
    return assignments;
  ::setenv("PATH", fmt::format("{}:{}", programs, path).c_str(), 1);
  return fmt::format("{} PATH={}:$PATH", assignments, quoted_if_needed(programs));
}

std::string demo_advice(const Error& error) {
  if (error.code == Code::cancelled) return {};
  if (error.code == Code::in_use) return "stop the other program, or start a demo in a new directory";
  return "run `gfs-cli demo DIR` with a new or empty directory, which also keeps the daemons' logs";
}

// cli::run() opens the shell after this command.
Result<int> run_demo(Session& session, const Arguments& arguments) {
  if (session.in_shell())
    return fail(Code::invalid_argument, "a demo cannot start inside a shell; run `gfs-cli demo` in a terminal");
  if (!session.options().local.empty())
    return fail(Code::invalid_argument, "a demo does not use --local; to keep its data, run `gfs-cli demo DIR`");
  const std::string directory = arguments.count() > 0 ? arguments[0] : "";
  if (arguments.count() > 0 && directory.empty()) return fail(Code::invalid_argument, "DIR must not be empty");
  const std::string assignments = prepare_environment();
  auto demo = std::make_shared<DemoCluster>();
  if (const Result<> opened = demo->open(directory); !opened)
    return session.report("demo", opened.error(), demo_advice(opened.error()));
  session.out().note(
      fmt::format("pi1, pi2 and pi3 are running. {}\n"
                  "Other terminals:  export GFS_KEY={}{}\n"
                  "Web page:         {}\n"
                  "Files:            {}\n"
                  "`demo stop pi1` turns a machine off, and `demo start pi1` turns it on.",
                  directory.empty() ? "Their data is removed when you quit." : "They stop when you quit.",
                  quoted_if_needed(demo->key()), assignments, demo->page(), demo->file_page()));
  session.use_demo(demo, demo->key());
  return kOk;
}

Result<int> switch_machine(Session& session, const std::string& name, bool on) {
  DemoCluster* const demo = session.demo();
  if (demo == nullptr) return fail(Code::invalid_argument, "this command works only in the shell of `gfs-cli demo`");
  if (Result<> done = on ? demo->start(name) : demo->stop(name); !done) return fail(std::move(done));
  session.out().note(fmt::format("{} is {}.{}", name, on ? "on" : "off",
                                 demo->has_quorum() ? "" : " The cluster is unavailable until two machines are on."));
  return kOk;
}

}  // namespace

const Command kDemo{
    .name = "demo",
    .group = "Demo",
    .usage = "[DIR]",
    .summary = "try a cluster of three machines",
    .help =
        "Runs the machines pi1, pi2 and pi3 on this computer, each with a master and a\n"
        "chunkserver, and opens a shell. The machines stop when the shell ends. Their\n"
        "data stays in DIR; without DIR, it is removed.\n"
        "Example: demo",
    .options = {},
    .arguments_max = 1,
    .run = run_demo,
    .takes = {Takes::local},
};

const Command kDemoStop{
    .name = "demo stop",
    .group = "Demo",
    .usage = "NAME",
    .summary = "turn off a machine of the demo",
    .help =
        "Kills the machine's master and chunkserver. Works only in the demo's shell.\n"
        "Example: demo stop pi1",
    .options = {},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = [](Session& session, const Arguments& arguments) { return switch_machine(session, arguments[0], false); },
    .takes = {Takes::demo_machine},
};

const Command kDemoStart{
    .name = "demo start",
    .group = "Demo",
    .usage = "NAME",
    .summary = "turn on a machine of the demo",
    .help =
        "Starts the machine's master and chunkserver, and waits until they have rejoined\n"
        "the cluster. Works only in the demo's shell.\n"
        "Example: demo start pi1",
    .options = {},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = [](Session& session, const Arguments& arguments) { return switch_machine(session, arguments[0], true); },
    .takes = {Takes::demo_machine},
};

}  // namespace gfs::cli
