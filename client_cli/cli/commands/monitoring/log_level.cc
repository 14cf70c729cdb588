#include "base/log.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/monitoring/nodes.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

Result<int> run_log_level(Session& session, const Arguments& arguments) {
  bus::SetLogLevel ask;
  Words names = arguments.rest();
  if (!names.empty()) {
    ask.level = names.front();
    names.erase(names.begin());
    if (Result<log::Level> level = log::parse_level(ask.level); !level) return fail(std::move(level));
  }
  auto nodes = names.empty() ? session.run<std::vector<ClusterNode>>(list_nodes) : named_nodes(session, names);
  if (!nodes) return fail(std::move(nodes));
  auto answers = ask_nodes(session, *nodes, ask);
  if (!answers) return fail(std::move(answers));
  const auto failed = std::ranges::count_if(*answers, [](const auto& one) { return !one; });
  if (failed > 0 && failed == std::ssize(*answers)) return fail(std::move(answers->front()));
  Output& out = session.out();
  Table table({"node", "role", "level"});
  for (std::size_t i = 0; i < nodes->size(); ++i) {
    const ClusterNode& node = (*nodes)[i];
    const Result<bus::SetLogLevel::Reply>& answer = (*answers)[i];
    if (!answer) {
      session.warn(fmt::format("{}: {}", node.name, answer.error().message));
    } else if (out.json()) {
      out.object({{"name", node.name}, {"role", node.role}, {"address", node.address}, {"level", answer->level}});
    } else {
      table.add({out.name(node.name), node.role, out.name(answer->level)});
    }
  }
  if (!out.json()) table.print(out);
  return failed == 0 ? kOk : kPartly;
}

}  // namespace

const Command kLogLevel{
    .name = "log level",
    .group = "Monitoring",
    .usage = "[LEVEL [NODE...]]",
    .summary = "show or set the daemons' log level",
    .help =
        "LEVEL is debug, info, warn or error. It applies until the daemon restarts; use\n"
        "the setting log_level for a permanent change. NODE is a server's name or any\n"
        "HOST:PORT. The default is all masters and chunkservers.\n"
        "Example: log level debug pi2",
    .arguments_max = kManyArguments,
    .run = run_log_level,
    .takes = {Takes::text, Takes::server},
    .keywords = {"debug|info|warn|error"},
};

}  // namespace gfs::cli
