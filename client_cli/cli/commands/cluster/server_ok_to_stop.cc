#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

using Answer = bus::AskStop::Reply;

void print_for_people(Output& out, const Answer& answer, const Servers& servers, const std::vector<ServerId>& asked) {
  if (answer.ok) {
    out.line(out.colored(Output::Color::good, "yes"));
    if (answer.fewer > 0) out.note(fmt::format("{} chunks will have fewer replicas meanwhile", answer.fewer));
    return;
  }
  const ServerNames names(out, servers);
  std::vector<std::string> down, stopped;
  for (const bus::ServerInfo& server : servers) {
    if (std::ranges::count(asked, server.server) > 0) {
      stopped.push_back(names.of(server.server));
    } else if (is_down(server)) {
      down.push_back(names.of(server.server));
    }
  }
  const std::string cause =
      down.empty() ? "" : fmt::format("{} {} down, so ", fmt::join(down, ", "), down.size() == 1 ? "is" : "are");
  const bool for_chunks = answer.unreadable + answer.unwritable > 0;
  const std::string without = for_chunks ? fmt::format("{}without {}, ", cause, fmt::join(stopped, ", ")) : "";
  out.line(out.colored(Output::Color::bad, "no") + ": " + without + out.name(answer.why));
}

Result<int> run_server_ok_to_stop(Session& session, const Arguments& arguments) {
  Result<Servers> servers = list_servers(session);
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
  if (out.to_terminal()) {
    print_for_people(out, *answer, *servers, asked);
    return code;
  }
  out.line(answer->ok ? out.colored(Output::Color::good, "yes")
                      : out.colored(Output::Color::bad, "no") + ": " + out.name(answer->why));
  out.note(fmt::format("{} chunks have a replica there; {} would be under-replicated, but usable", answer->chunks,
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
