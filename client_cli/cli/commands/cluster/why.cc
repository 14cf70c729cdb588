#include "client_cli/cli/commands/cluster/decisions.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/chunk_handle.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

using Repairs = bus::ListRepairs::Reply;

// Sets `chosen` if the question is about a server.
Result<bus::Explain> question(Session& session, const Arguments& arguments, std::optional<bus::ServerInfo>& chosen) {
  bus::Explain ask;
  const std::string& about = arguments[0];
  if (about != "not-replicating" && arguments.count() != 2)
    return fail(Code::invalid_argument, "why {}: use `why chunk HANDLE` or `why server SERVER`",
                escape_for_terminal(about));
  if (about == "not-replicating" && arguments.count() == 1) return ask;
  if (about == "chunk") {
    Result<ChunkHandle> handle = parse_handle(arguments[1]);
    if (!handle) return fail(std::move(handle));
    ask.handle = *handle;
    return ask;
  }
  if (about != "server")
    return fail(Code::invalid_argument, "why {}: must be chunk, server or not-replicating", escape_for_terminal(about));
  Result<bus::ServerInfo> server = choose_server(session, arguments[1]);
  if (!server) return fail(std::move(server));
  ask.server = server->server;
  chosen = std::move(*server);
  return ask;
}

// Why chunks are not copied: what delays all copies, and what each one waits for.
Result<std::vector<std::string>> not_replicating(Session& session) {
  Result<Repairs> repairs = session.run<Repairs>([](Filesystem& filesystem) { return filesystem.repairs(1000); });
  if (!repairs) return fail(std::move(repairs));
  std::vector<std::string> lines;
  if (repairs->known == 0) lines.push_back("nothing needs repair");
  if (!repairs->held_back.empty()) lines.push_back("all copies wait: " + repairs->held_back);
  std::map<std::string, std::uint64_t> reasons;
  for (const bus::ListRepairs::Repair& one : repairs->repairs)
    ++reasons[one.state == "waiting" ? one.why : one.state == "running" ? "being copied" : "waiting for their turn"];
  for (const auto& [why, count] : reasons) lines.push_back(fmt::format("{} chunks: {}", count, why));
  return lines;
}

Result<int> run_why(Session& session, const Arguments& arguments) {
  std::optional<bus::ServerInfo> server;
  Result<bus::Explain> ask = question(session, arguments, server);
  if (!ask) return fail(std::move(ask));
  Result<std::uint64_t> limit = arguments.number("limit", 50, 0, 1000);
  if (!limit) return fail(std::move(limit));
  ask->limit = static_cast<std::uint32_t>(*limit);
  using Reply = bus::Explain::Reply;
  Result<Reply> reply = session.run<Reply>([ask = *ask](Filesystem& filesystem) { return filesystem.explain(ask); });
  if (!reply) return fail(std::move(reply));
  if (arguments[0] == "not-replicating") {
    Result<std::vector<std::string>> lines = not_replicating(session);
    if (!lines) return fail(std::move(lines));
    reply->now = std::move(*lines);
  }
  print_explanation(session, *reply, {{"about", arguments[0]}}, server ? &*server : nullptr);
  return kOk;
}

}  // namespace

const Command kWhy{
    .name = "why",
    .group = "Monitoring",
    .usage = "chunk HANDLE|server SERVER|not-replicating [--limit N]",
    .summary = "explain the state of a chunk or server",
    .help =
        "Shows the current state and the master's latest decisions about it, newest\n"
        "first. These include where a new chunk was placed and why, which member left a\n"
        "chunk, which replicas were copied and which copies are waiting. The master keeps\n"
        "a few thousand decisions of each kind, made since it started.\n"
        "Example: why chunk 0000000000000a2b",
    .options = {{0, "limit", "N", "number of decisions (default 50, at most 1000)"}},
    .arguments_min = 1,
    .arguments_max = 2,
    .run = run_why,
    .takes = {Takes::text},
    .keywords = {"chunk|server|not-replicating"},
};

}  // namespace gfs::cli
