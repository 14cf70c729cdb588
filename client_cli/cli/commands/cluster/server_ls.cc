#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

Result<int> run_server_ls(Session& session, const Arguments& arguments) {
  Output& out = session.out();
  Result<Servers> servers = list_servers(session);
  if (!servers) return fail(std::move(servers));
  bool human = out.to_terminal() && !arguments.has("bytes");
  const ServerNames names(out, *servers);
  Table table(out.to_terminal() ? std::vector<std::string>{"SERVER", "ADDRESS", "RACK", "STATE", ">USED", ">FREE",
                                                           ">CHUNKS", ">SEEN", "ID"}
                                : std::vector<std::string>(9));
  for (const bus::ServerInfo& server : *servers) {
    if (out.json()) {
      out.object({{"server", server.server.text()},
                  {"address", server.address},
                  {"rack", server.rack},
                  {"state", server.state},
                  {"used", server.used},
                  {"free", server.free},
                  {"chunks", server.chunks},
                  {"last_seen_ms", server.last_seen_ms},
                  {"name", server.name},
                  {"version", server.version}});
      continue;
    }
    Output::Color color = server.state == "up"     ? Output::Color::good
                          : server.state == "lost" ? Output::Color::bad
                                                   : Output::Color::warning;
    auto size = [human](std::uint64_t bytes) { return human ? format_size(bytes) : std::to_string(bytes); };
    std::string seen = std::to_string(server.last_seen_ms);
    if (human)
      seen =
          server.last_seen_ms < 0 ? "never" : format_duration(std::chrono::milliseconds(server.last_seen_ms)) + " ago";
    table.add({names.of(server.server), out.name(server.address), out.name(server.rack),
               out.colored(color, server.state), size(server.used), size(server.free), std::to_string(server.chunks),
               seen, out.to_terminal() ? server.server.text().substr(0, 8) : out.name(server.name)});
  }
  table.print(out);
  return kOk;
}

}  // namespace

const Command kServerLs{
    .name = "server ls",
    .group = "Chunkservers",
    .usage = "[--bytes]",
    .summary = "list the chunkservers",
    .help =
        "A server is named after its machine, unless `gfs-chunkserver --name` is set.\n"
        "Piped output is tab-separated, with the full id first, the name last and sizes\n"
        "in bytes. SEEN is then in milliseconds, or -1 if the server has not been seen\n"
        "since the master started.\n"
        "Example: server ls",
    .options = {{0, "bytes", "", "print exact numbers on a terminal too"}},
    .run = run_server_ls,
};

}  // namespace gfs::cli
