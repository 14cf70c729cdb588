// rebalance status|start|stop.
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

using Balance = bus::ShowBalance::Reply;

std::string percent(double share) { return fmt::format("{:.1f} %", 100 * share); }

Result<int> status(Session& session, const Arguments&) {
  Result<Balance> balance = session.run<Balance>([](Filesystem& filesystem) { return filesystem.balance(); });
  if (!balance) return fail(std::move(balance));
  Output& out = session.out();
  if (out.json()) {
    Json servers = Json::array(), moves = Json::array();
    for (const bus::ShowBalance::Server& one : balance->servers) {
      servers.push_back(
          {{"server", one.server.text()}, {"rack", one.rack}, {"used_share", one.share}, {"takes_chunks", one.takes}});
    }
    for (const bus::ShowBalance::Move& one : balance->moves) {
      moves.push_back({{"chunk", fmt::format("{}", one.handle)},
                       {"source", one.source.text()},
                       {"target", one.target.text()},
                       {"why", one.why}});
    }
    out.object({{"stopped", balance->stopped},
                {"waits", balance->waits},
                {"uneven", balance->filling},
                {"mean_share", balance->mean},
                {"threshold", balance->threshold},
                {"moved", balance->moved},
                {"failed", balance->failed},
                {"servers", std::move(servers)},
                {"moves", std::move(moves)}});
    return kOk;
  }
  const std::string uneven = balance->filling ? "yes" : "no";
  print_fields(out, {{"uneven", fmt::format("{}  (mean {} full, moves begin {} from it)", uneven,
                                            percent(balance->mean), percent(balance->threshold))},
                     {"moved", fmt::format("{} replicas  failed {}", balance->moved, balance->failed)},
                     {"waits", balance->waits.empty() ? "no" : out.name(balance->waits)}});
  const ServerNames names(session);
  Table servers({"SERVER", "RACK", ">FULL", "TAKES CHUNKS"});
  for (const bus::ShowBalance::Server& one : balance->servers)
    servers.add({names.of(one.server), out.name(one.rack), percent(one.share), one.takes ? "yes" : "no"});
  servers.print(out);
  if (balance->moves.empty()) return kOk;
  Table moves({"CHUNK", "FROM", "TO", "WHY"});
  for (const bus::ShowBalance::Move& one : balance->moves)
    moves.add({fmt::format("{}", one.handle), names.of(one.source), names.of(one.target), out.name(one.why)});
  moves.print(out);
  return kOk;
}

Result<int> set(Session& session, const Arguments& arguments, bool on) {
  auto work = [on](Filesystem& filesystem) { return filesystem.set_repair({.balance = on ? 1 : 0}); };
  Result<> done = mutate<void>(session, arguments, 1, work);
  if (!done) return fail(std::move(done));
  print_mutation(session, arguments, {{"stopped", !on}});
  return kOk;
}

Result<int> start(Session& session, const Arguments& arguments) { return set(session, arguments, true); }

Result<int> stop(Session& session, const Arguments& arguments) { return set(session, arguments, false); }

}  // namespace

const Command kRebalanceStatus{
    .name = "rebalance status",
    .group = "Repair and rebalancing",
    .usage = "",
    .summary = "show how evenly the servers are filled",
    .help =
        "Shows how full each server is, which replicas are moving, and what delays the\n"
        "moves. FULL is the used share of the capacity, excluding replicas that have\n"
        "moved away but are not yet deleted. The counters start when the master starts.\n"
        "Example: rebalance status",
    .options = {},
    .run = status,
};

const Command kRebalanceStart{
    .name = "rebalance start",
    .group = "Repair and rebalancing",
    .usage = "",
    .summary = "enable rebalancing",
    .help =
        "Rebalancing is enabled by default. It moves replicas from servers that are\n"
        "fuller than average to emptier servers, and into racks that have no replica of a\n"
        "chunk. It moves a few replicas at a time, at half the repair rate, and only\n"
        "while no chunk needs repair.\n"
        "Example: rebalance start",
    .options = with_request_options(),
    .run = start,
};

const Command kRebalanceStop{
    .name = "rebalance stop",
    .group = "Repair and rebalancing",
    .usage = "",
    .summary = "disable rebalancing",
    .help =
        "Moves in progress are completed. Rebalancing stays disabled until you run\n"
        "`rebalance start`, even if the master restarts.\n"
        "Example: rebalance stop",
    .options = with_request_options(),
    .run = stop,
};

}  // namespace gfs::cli
