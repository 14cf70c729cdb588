// An operator's orders about a server: drain, undrain, maint, replace, forget.
#include <algorithm>

#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/diagnosis.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

constexpr Duration kMaintMax = 30 * 24h;

Result<int> mark(Session& session, const Arguments& arguments, bus::MarkServer ask, Json json) {
  Result<bus::ServerInfo> server = choose_server(session, arguments[0]);
  if (!server) return fail(std::move(server));
  ask.server = server->server;
  auto work = [ask](Filesystem& filesystem) { return filesystem.mark_server(ask); };
  Result<> done = mutate<void>(session, arguments, 1, work);
  if (!done) return fail(std::move(done));
  json["server"] = ask.server.text();
  print_mutation(session, arguments, std::move(json));
  if (ask.mark == bus::ServerMark::drain) warn_of_missing_space(session);
  return kOk;
}

Result<int> drain(Session& session, const Arguments& arguments) {
  Result<int> done = mark(session, arguments, {.mark = bus::ServerMark::drain}, {{"mark", "drain"}});
  if (done)
    session.out().hint(
        fmt::format("The chunks of {0} are moving to other servers. It is empty when this says yes:\n"
                    "  gfs-cli server ok-to-stop {0}",
                    escape_for_terminal(arguments[0])));
  return done;
}

Result<int> undrain(Session& session, const Arguments& arguments) {
  return mark(session, arguments, {.mark = bus::ServerMark::none}, {{"mark", "none"}});
}

Result<int> maint(Session& session, const Arguments& arguments) {
  if (arguments.has("end")) {
    Result<bus::ServerInfo> server = choose_server(session, arguments[0]);
    if (!server) return fail(std::move(server));
    if (server->state == "drain")
      return fail(Code::conflict, "server {} is draining; `server undrain` cancels that", server->server);
    return undrain(session, arguments);
  }
  Result<Duration> time = parse_duration(arguments.value("for", "30min"));
  if (!time || *time < 1s || *time > kMaintMax)
    return fail(Code::invalid_argument, "--for: must be a time up to 30d, such as 30min");
  bus::MarkServer ask{.mark = bus::ServerMark::maint, .for_ms = static_cast<std::uint64_t>(to_ms(*time))};
  return mark(session, arguments, ask, {{"mark", "maint"}, {"for_ms", ask.for_ms}});
}

Result<int> replace(Session& session, const Arguments& arguments) {
  Result<bus::ServerInfo> successor = choose_server(session, arguments[1]);
  if (!successor) return fail(std::move(successor));
  bus::MarkServer ask{.mark = bus::ServerMark::drain, .successor = successor->server};
  return mark(session, arguments, ask, {{"mark", "drain"}, {"successor", successor->server.text()}});
}

// A chunkserver's key can read and change every file, and a server that returns with it is accepted as a new one.
void hint_at_key(Session& session, ServerId server) {
  if (!session.out().errors_to_terminal() || session.key_path().empty()) return;
  const Result<bus::ListKeys::Reply> listed =
      session.run<bus::ListKeys::Reply>([](Filesystem& filesystem) { return filesystem.keys(); });
  if (!listed) return;
  const auto key = std::ranges::find(listed->keys, server.text(), &bus::KeyInfo::node);
  if (key == listed->keys.end()) return;
  session.out().hint(
      fmt::format("The server is forgotten, but its key is still valid. Next:\n  gfs-cli key revoke {}", key->name));
}

Result<int> forget(Session& session, const Arguments& arguments) {
  Result<bus::ServerInfo> server = choose_server(session, arguments[0]);
  if (!server) return fail(std::move(server));
  auto work = [id = server->server, give_up = arguments.has("give-up")](Filesystem& filesystem) {
    return filesystem.forget_server(id, give_up);
  };
  Result<> done = mutate<void>(session, arguments, 1, work);
  if (!done) return fail(std::move(done));
  print_mutation(session, arguments, {{"server", server->server.text()}});
  warn_of_missing_space(session);
  hint_at_key(session, server->server);
  return kOk;
}

}  // namespace

const Command kServerDrain{
    .name = "server drain",
    .group = "Chunkservers",
    .usage = "SERVER",
    .summary = "move all chunks off a server",
    .help =
        "Use this to decommission a server. The server gets no new chunks, and each of\n"
        "its chunks is copied to another server before it is removed from this server.\n"
        "Reads and writes continue. `server ok-to-stop` reports when no chunks are left,\n"
        "and `server undrain` cancels the drain.\n"
        "Example: server drain 3f2a",
    .options = with_request_options(),
    .arguments_min = 1,
    .arguments_max = 1,
    .run = drain,
    .takes = {Takes::server},
};

const Command kServerUndrain{
    .name = "server undrain",
    .group = "Chunkservers",
    .usage = "SERVER",
    .summary = "cancel a drain, maint or replace",
    .help =
        "Chunks that have already left the server are not moved back automatically.\n"
        "Example: server undrain 3f2a",
    .options = with_request_options(),
    .arguments_min = 1,
    .arguments_max = 1,
    .run = undrain,
    .takes = {Takes::server},
};

const Command kServerMaint{
    .name = "server maint",
    .group = "Chunkservers",
    .usage = "SERVER [--for TIME|--end]",
    .summary = "put a server into maintenance mode",
    .help =
        "While the server is in maintenance, it gets no new chunks and its chunks are not\n"
        "re-replicated, except those with only one replica left. Maintenance lasts 30\n"
        "minutes unless you give --for. After a clean stop, the cluster waits 10 minutes\n"
        "for a server even without this command.\n"
        "Example: server maint 3f2a --for 2h",
    .options = with_request_options(
        {{0, "for", "TIME", "duration (default 30min, at most 30d)"}, {0, "end", "", "end the maintenance"}}),
    .arguments_min = 1,
    .arguments_max = 1,
    .run = maint,
    .takes = {Takes::server},
};

const Command kServerReplace{
    .name = "server replace",
    .group = "Chunkservers",
    .usage = "OLD NEW",
    .summary = "drain a server into another server",
    .help =
        "Works like `server drain`, but moves the chunks to NEW as long as it has space.\n"
        "Example: server replace 3f2a 90b1",
    .options = with_request_options(),
    .arguments_min = 2,
    .arguments_max = 2,
    .run = replace,
    .takes = {Takes::server, Takes::server},
};

const Command kServerForget{
    .name = "server forget",
    .group = "Chunkservers",
    .usage = "SERVER [--give-up]",
    .summary = "remove a dead server from the cluster",
    .help =
        "Declares that a lost or stopped server will not return. The cluster stops\n"
        "waiting for it and immediately continues with the remaining replicas. After a\n"
        "power failure of all servers, those replicas may lack the last unsynced bytes.\n"
        "The command is refused if a chunk has no other replica, unless you give\n"
        "--give-up. If the server does return, it is treated as a new server. Its key\n"
        "stays valid; `machine remove` also revokes that.\n"
        "Example: server forget 3f2a",
    .options = with_request_options(
        {{0, "give-up", "", "proceed even if chunks have no other replica; their files are lost"}}),
    .arguments_min = 1,
    .arguments_max = 1,
    .run = forget,
    .takes = {Takes::server},
};

}  // namespace gfs::cli
