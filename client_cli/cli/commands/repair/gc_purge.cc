#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

using Purged = bus::PurgeQuarantine::Reply;

Result<int> run_gc_purge(Session& session, const Arguments& arguments) {
  if (!arguments.has("older-than")) {
    return fail(Code::invalid_argument,
                "--older-than is missing: the least time in quarantine, such as 1d; 0s for everything");
  }
  Result<Duration> age = parse_duration(arguments.value("older-than"));
  if (!age || *age < Duration::zero()) return fail(Code::invalid_argument, "--older-than: must be a time, such as 1d");
  Result<Servers> servers = list_servers(session);
  if (!servers) return fail(std::move(servers));
  Result<ServerId> server = choose_servers(arguments.count() > 0 ? arguments[0] : "", *servers);
  if (!server) return fail(std::move(server));
  Purged sum;
  do {
    bus::PurgeQuarantine ask;
    ask.server = *server;
    ask.older_than_ms = static_cast<std::uint64_t>(to_ms(*age));
    auto purge = [ask](Filesystem& filesystem) { return filesystem.purge_quarantine(ask); };
    Result<Purged> purged = session.run<Purged>(purge);
    if (!purged) return fail(std::move(purged));
    sum.chunks += purged->chunks;
    sum.bytes += purged->bytes;
    sum.more = purged->more && purged->chunks > 0;
  } while (sum.more && !interrupted());
  Output& out = session.out();
  if (out.json()) {
    out.object({{"chunks", sum.chunks}, {"bytes", sum.bytes}});
  } else if (out.to_terminal()) {
    out.line(fmt::format("{} replicas deleted, {}", sum.chunks, format_size(sum.bytes)));
  } else {
    out.line(fmt::format("{}\t{}", sum.chunks, sum.bytes));
  }
  return kOk;
}

}  // namespace

const Command kGcPurge{
    .name = "gc purge",
    .group = "Garbage collection",
    .usage = "[SERVER|all] --older-than TIME",
    .summary = "permanently delete quarantined replicas",
    .help =
        "This cannot be undone. Without this command, quarantined replicas are deleted\n"
        "automatically after 3 days. Piped output is tab-separated: replicas and bytes.\n"
        "Example: gc purge all --older-than 1d",
    .options = {{0, "older-than", "TIME", "only replicas quarantined for longer than this; 0s means all"}},
    .arguments_min = 0,
    .arguments_max = 1,
    .run = run_gc_purge,
    .takes = {Takes::server},
    .keywords = {"all"},
};

}  // namespace gfs::cli
