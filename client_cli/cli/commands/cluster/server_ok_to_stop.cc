#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

using Servers = std::vector<bus::ServerInfo>;
using Answer = bus::AskStop::Reply;

Result<int> run_server_ok_to_stop(Session& session, const Arguments& arguments) {
  Result<Servers> servers = session.run<Servers>([](Filesystem& filesystem) { return filesystem.servers(); });
  if (!servers) return fail(std::move(servers));
  std::vector<ServerId> asked;
  for (const std::string& named : arguments.rest()) {
    Result<bus::ServerInfo> server = choose_server(named, *servers);
    if (!server) return fail(std::move(server));
    asked.push_back(server->server);
  }
  Result<Answer> answer = session.run<Answer>([asked](Filesystem& filesystem) { return filesystem.ask_stop(asked); });
  if (!answer) return fail(std::move(answer));
  Output& out = session.out();
  const int code = answer->ok ? kOk : kFailed;
  if (out.json()) {
    Json some = Json::array();
    for (ChunkHandle handle : answer->some) some.push_back(fmt::format("{}", handle));
    out.object({{"ok", answer->ok},
                {"why", answer->why},
                {"chunks", answer->chunks},
                {"unreadable", answer->unreadable},
                {"unwritable", answer->unwritable},
                {"fewer", answer->fewer},
                {"some", some}});
    return code;
  }
  out.line(answer->ok ? out.colored(Output::Color::good, "yes")
                      : out.colored(Output::Color::bad, "no") + ": " + out.name(answer->why));
  out.note(fmt::format("{} chunks have a member there; {} would have fewer replicas than they should", answer->chunks,
                       answer->fewer));
  for (ChunkHandle handle : answer->some) out.note(fmt::format("chunk {}", handle));
  return code;
}

}  // namespace

const Command kServerOkToStop{
    .name = "server ok-to-stop",
    .group = "Chunkservers",
    .usage = "SERVER...",
    .summary = "check whether servers are safe to stop",
    .help =
        "Checks whether all of the given servers can be stopped at the same time. That is\n"
        "safe if every chunk remains readable and writable without them, and if those\n"
        "that are draining have no chunks left. Exits with status 0 if it is safe, and 1\n"
        "if it is not.\n"
        "Example: server ok-to-stop 3f2a && ssh node2 poweroff",
    .options = {},
    .arguments_min = 1,
    .arguments_max = 256,
    .run = run_server_ok_to_stop,
    .takes = {Takes::server},
};

}  // namespace gfs::cli
