#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

using Allowed = bus::AllowCollection::Reply;

constexpr std::uint64_t kUpToMax = 100'000'000;
constexpr Duration kForMax = 7 * 24h;

Result<int> run_gc_allow(Session& session, const Arguments& arguments) {
  if (!arguments.has("up-to")) {
    return fail(Code::invalid_argument,
                "--up-to is missing: how many replicas each server may quarantine; gc status shows how many wait");
  }
  bus::AllowCollection ask;
  Result<std::uint64_t> up_to = arguments.number("up-to", 0, 0, kUpToMax);
  if (!up_to) return fail(std::move(up_to));
  ask.up_to = *up_to;
  Result<Duration> time = parse_duration(arguments.value("for", "1h"));
  if (!time || *time <= Duration::zero() || *time > kForMax) {
    return fail(Code::invalid_argument, "--for: must be a time up to 7d, such as 1h");
  }
  ask.for_ms = static_cast<std::uint64_t>(to_ms(*time));
  Result<Servers> servers = list_servers(session);
  if (!servers) return fail(std::move(servers));
  Result<ServerId> server = choose_servers(arguments.count() > 0 ? arguments[0] : "", *servers);
  if (!server) return fail(std::move(server));
  ask.server = *server;
  auto allow = [ask](Filesystem& filesystem) { return filesystem.allow_collection(ask); };
  Result<Allowed> allowed = session.run<Allowed>(allow);
  if (!allowed) return fail(std::move(allowed));
  if (session.out().json()) session.out().object({{"servers", allowed->servers}, {"up_to", ask.up_to}});
  return kOk;
}

}  // namespace

const Command kGcAllow{
    .name = "gc allow",
    .group = "Garbage collection",
    .usage = "[SERVER|all] --up-to N [--for TIME]",
    .summary = "raise the quarantine limit temporarily",
    .help =
        "To limit the damage from a master with wrong metadata, each server quarantines\n"
        "at most 100 replicas per hour, or 5 % of its replicas if that is more. If you\n"
        "really deleted that much data, this command allows N more replicas on each\n"
        "server for one hour (see --for).\n"
        "The allowance replaces any earlier allowance, and 0 cancels it. A server forgets\n"
        "it on restart. `gc restore` can recover quarantined replicas for 3 days.\n"
        "Example: gc allow all --up-to 5000",
    .options = {{0, "up-to", "N", "number of additional replicas per server"},
                {0, "for", "TIME", "how long the allowance lasts (default 1h, at most 7d)"}},
    .arguments_min = 0,
    .arguments_max = 1,
    .run = run_gc_allow,
    .takes = {Takes::server},
    .keywords = {"all"},
};

}  // namespace gfs::cli
