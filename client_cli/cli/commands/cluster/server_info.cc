#include "base/units.h"
#include "bus/monitoring/status_json.h"
#include "client_cli/cli/commands/cluster/decisions.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

void print_disks(Output& out, const bus::ServerInfo& server) {
  for (const bus::DiskInfo& one : server.disks) {
    std::string line = fmt::format("disk {}: {}, {} chunks", out.name(one.name), bus::state_of(one), one.chunks);
    if (one.capacity > 0) line += fmt::format(", {} of {} used", format_size(one.used), format_size(one.capacity));
    if (one.errors > 0) line += fmt::format(", {} errors", one.errors);
    if (!one.reason.empty()) line += ": " + out.name(one.reason);
    out.line(line);
  }
}

Result<int> run_server_info(Session& session, const Arguments& arguments) {
  Result<bus::ServerInfo> server = choose_server(session, arguments[0]);
  if (!server) return fail(std::move(server));
  using Reply = bus::Explain::Reply;
  bus::Explain ask{.server = server->server, .limit = 10};
  Result<Reply> reply = session.run<Reply>([ask](Filesystem& filesystem) { return filesystem.explain(ask); });
  if (!reply) return fail(std::move(reply));
  if (!session.out().json()) {
    std::string line = server->server.text();
    if (!server->name.empty()) line = fmt::format("{}  {}", session.out().name(server->name), line);
    if (!server->version.empty()) line += "  version " + session.out().name(server->version);
    session.out().line(line);
    print_disks(session.out(), *server);
  }
  print_explanation(session, *reply,
                    {{"server", server->server.text()},
                     {"address", server->address},
                     {"rack", server->rack},
                     {"state", server->state},
                     {"used", server->used},
                     {"free", server->free},
                     {"chunks", server->chunks},
                     {"last_seen_ms", server->last_seen_ms},
                     {"disks", bus::json_of(server->disks)},
                     {"name", server->name},
                     {"version", server->version}},
                    &*server);
  return kOk;
}

}  // namespace

const Command kServerInfo{
    .name = "server info",
    .group = "Chunkservers",
    .usage = "SERVER",
    .summary = "show the details of a chunkserver",
    .help =
        "Shows the server's state, its disks and the master's latest decisions about it.\n"
        "SERVER is a name, an address, or four or more digits of an id. Each disk is ok,\n"
        "full, slow, read-only or failed, and the reason is shown. Use `why server` to\n"
        "see more decisions.\n"
        "Example: server info 3f2a",
    .options = {},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_server_info,
    .takes = {Takes::server},
};

}  // namespace gfs::cli
