#include "client_cli/cli/commands/cluster/decisions.h"

#include "base/units.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

using ListedDecision = bus::Explain::Decision;

std::string contact_text(Session& session, const bus::ServerInfo& server, WallMs now) {
  const Duration silent = std::chrono::milliseconds(server.last_seen_ms);
  if (!is_down(server)) {
    return fmt::format("last heartbeat {} ago; {} chunks, {} free", format_duration(silent), server.chunks,
                       format_size(server.free));
  }
  std::string since =
      fmt::format("it has been silent since {} ({})", format_wall(now - server.last_seen_ms), format_duration(silent));
  using Without = bus::AskStop::Reply;
  const Result<Without> without =
      session.run<Without>([id = server.server](Filesystem& filesystem) { return filesystem.ask_stop({id}); });
  if (!without) return since;
  if (without->unreadable == 0) return since + "; all of its chunks have replicas on other servers";
  return fmt::format("{}; {} of its chunks have no reachable replica", since, without->unreadable);
}

// How many decisions from this one on differ only in their chunk.
std::size_t alike_from(const std::vector<ListedDecision>& all, std::size_t first) {
  const auto is_alike = [&one = all[first]](const ListedDecision& other) {
    return other.handle.value != 0 && other.kind == one.kind && other.server == one.server &&
           (other.text == one.text || one.kind == "placed");
  };
  std::size_t end = first + 1;
  while (all[first].handle.value != 0 && end < all.size() && is_alike(all[end])) ++end;
  return end - first;
}

}  // namespace

void print_explanation(Session& session, const bus::Explain::Reply& reply, Json json, const bus::ServerInfo* server) {
  Output& out = session.out();
  if (out.json()) {
    json["now"] = reply.now;
    Json decisions = Json::array();
    for (const bus::Explain::Decision& one : reply.decisions) {
      Json decision{{"time_ms", one.time_ms}, {"kind", one.kind}};
      if (one.handle.value != 0) decision["chunk"] = fmt::format("{}", one.handle);
      if (!one.server.nil()) decision["server"] = one.server.text();
      decision["text"] = one.text;
      decisions.push_back(std::move(decision));
    }
    json["decisions"] = std::move(decisions);
    out.object(std::move(json));
    return;
  }
  const ServerNames names(session);
  const bool of_server = server != nullptr && out.to_terminal();
  for (const std::string& line : reply.now) {
    const bool about_contact = of_server && line.starts_with("heard ");
    out.line(about_contact ? contact_text(session, *server, reply.now_ms) : names.in(out.name(line)));
  }
  for (std::size_t at = 0; at < reply.decisions.size();) {
    const ListedDecision& one = reply.decisions[at];
    const std::size_t alike = of_server ? alike_from(reply.decisions, at) : 1;
    at += alike;
    const Duration ago = std::chrono::milliseconds(std::max<std::int64_t>(reply.now_ms - one.time_ms, 0));
    std::string about, text = names.in(out.name(one.text));
    if (alike > 1) about = fmt::format("  {}{} chunks", alike, at == reply.decisions.size() ? " or more" : "");
    if (alike > 1 && one.kind == "placed") text = "`why chunk HANDLE` shows where";
    if (alike == 1 && one.handle.value != 0) about = fmt::format("  chunk {}", one.handle);
    const std::string who = fmt::format("server {}", names.of(one.server));
    if (!one.server.nil() && !of_server) about += "  " + who;
    if (of_server && text.starts_with(who + ": ")) text.erase(0, who.size() + 2);
    out.line(fmt::format("{:>8} ago  {:<8}{}  {}", format_duration(ago), out.name(one.kind), about, text));
  }
}

}  // namespace gfs::cli
