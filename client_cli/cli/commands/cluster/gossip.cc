#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"
#include "gossip/gossip_service.h"

namespace gfs::cli {

namespace {

using Page = bus::ListMembers::Reply;

std::string_view name_of(bus::Verdict verdict) {
  switch (verdict) {
    case bus::Verdict::none:
      return "-";
    case bus::Verdict::lost:
      return "lost";
    case bus::Verdict::back:
      return "back";
    case bus::Verdict::drained:
      return "drained";
  }
  return "unknown";
}

void show(Output& out, Table& table, const ServerNames& names, const bus::ListMembers::Row& row, bool self,
          std::uint32_t health) {
  const bus::MemberRecord& member = row.member;
  const std::string_view role = member.role == bus::kMaster ? "master" : "chunkserver";
  if (out.json()) {
    Json json{{"node", member.node.text()},
              {"role", role},
              {"status", gossip::name_of(member.status)},
              {"incarnation", member.incarnation},
              {"timestamp", member.stamp},
              {"load", member.load},
              {"used", member.used},
              {"free", member.free},
              {"rack", member.rack},
              {"address", member.address},
              {"program", member.program},
              {"verdict", name_of(member.verdict)},
              {"accusers", row.accusers},
              {"self", self},
              {"heard_ms", row.heard_ms},
              {"fresh_ms", row.fresh_ms},
              {"status_ms", row.status_ms}};
    if (self) json["health"] = health;
    out.object(std::move(json));
    return;
  }
  const bool human = out.to_terminal();
  const bool alive = member.status == bus::MemberStatus::alive;
  const Output::Color color = alive                                         ? Output::Color::good
                              : member.status == bus::MemberStatus::suspect ? Output::Color::warning
                                                                            : Output::Color::bad;
  auto size = [human](std::uint64_t bytes) { return human ? format_size(bytes) : std::to_string(bytes); };
  std::string fresh = std::to_string(row.fresh_ms);
  if (human) fresh = self ? "itself" : format_duration(std::chrono::milliseconds(row.fresh_ms)) + " ago";
  table.add({names.in(member.node.text()), std::string(role), out.colored(color, gossip::name_of(member.status)),
             std::to_string(member.incarnation), fresh, std::to_string(member.load), size(member.used),
             size(member.free), std::string(name_of(member.verdict)), out.name(member.rack), out.name(member.address),
             out.name(member.program)});
}

Result<bus::Address> address_of(Session& session, const Arguments& arguments) {
  if (arguments.count() == 0) return bus::Address();
  Result<bus::ServerInfo> server = choose_server(session, arguments[0]);
  if (!server) return fail(std::move(server));
  return server->address;
}

Result<int> run_gossip(Session& session, const Arguments& arguments) {
  Output& out = session.out();
  Result<bus::Address> of = address_of(session, arguments);
  if (!of) return fail(std::move(of));
  Table table({"NODE", "ROLE", "STATUS", ">INCARNATION", ">NEWS", ">LOAD", ">USED", ">FREE", "VERDICT", "RACK",
               "ADDRESS", "PROGRAM"});
  bus::ListMembers ask;
  ServerNames names;
  for (bool first = true;; first = false) {
    auto list = [&](Filesystem& filesystem) { return filesystem.members(*of, ask); };
    Result<Page> page = session.run<Page>(list);
    if (!page) return fail(std::move(page));
    if (first) {
      names = ServerNames(session);
      show(out, table, names, {page->self, 0, 0, 0, 0}, true, page->health);
    }
    for (const bus::ListMembers::Row& row : page->rows) show(out, table, names, row, false, 0);
    if (!page->more || page->rows.empty()) break;
    ask.after = page->rows.back().member.node;
  }
  table.print(out);
  return kOk;
}

}  // namespace

const Command kGossip{
    .name = "gossip",
    .group = "Monitoring",
    .usage = "[SERVER]",
    .summary = "show which nodes are alive",
    .help =
        "Shows the nodes as seen by the master (the default) or by one chunkserver.\n"
        "SERVER is a name, an address, or four digits of an id.\n"
        "STATUS is the state according to the gossip members, and VERDICT is the master's\n"
        "decision. NEWS is the time since any node received an update from the member.\n"
        "LOAD is the number of requests in the last second. Piped output is\n"
        "tab-separated, in bytes and milliseconds.\n"
        "Example: gossip",
    .options = {},
    .arguments_min = 0,
    .arguments_max = 1,
    .run = run_gossip,
    .takes = {Takes::server},
};

}  // namespace gfs::cli
