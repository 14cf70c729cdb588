#include "base/units.h"
#include "bus/monitoring/health_codes.h"
#include "bus/monitoring/status_json.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/diagnosis.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

using bus::meaning_of;
using Status = bus::ClusterStatus::Reply;

// The master names the server. In a pipe it has its address instead, like the fullest server.
std::string describe_largest_loss(Session& session, bus::ClusterStatus::Room room) {
  if (!session.out().to_terminal() && !room.largest.empty()) {
    if (const Result<bus::ServerInfo> server = choose_server(session, room.largest)) room.largest = server->address;
  }
  return bus::describe_largest_loss(room);
}

Result<int> run_status(Session& session, const Arguments&) {
  Output& out = session.out();
  auto ask = [](Filesystem& filesystem) { return filesystem.status(); };
  Result<Status> status = session.run<Status>(ask);
  if (!status) return fail(std::move(status));
  const Status& s = *status;
  if (out.json()) {
    out.object(bus::json_of(s));
    return kOk;
  }
  std::string codes = s.codes.empty() ? "" : "  " + fmt::format("{}", fmt::join(s.codes, " "));
  std::string share = s.capacity == 0 ? "" : fmt::format(" ({}%)", s.used * 100 / s.capacity);
  const bool shadow = !s.follows.empty();
  std::string role = fmt::format("{}  epoch {}  term {}  index {}", out.name(s.address), s.epoch, s.term, s.index);
  if (shadow) role += fmt::format("  follows {}  behind {} ms", out.name(s.follows), s.behind_ms);
  if (s.masters > 1) role += fmt::format("     {} masters, {} may fail", s.masters, s.masters_spare);
  std::string servers = fmt::format("{} up  {} suspect  {} lost", s.up, s.suspect, s.lost);
  for (const auto& [count, word] : {std::pair{s.maint, "maint"}, {s.drain, "drain"}, {s.slow, "slow"}}) {
    if (count > 0) servers += fmt::format("  {} {}", count, word);
  }
  if (!s.racks.empty()) servers += "     racks";
  for (const Status::Rack& rack : s.racks) servers += fmt::format(" {}:{}", out.name(rack.name), rack.up);
  std::string chunks = fmt::format("{}  full {}  under {}  lost {}  corrupt {}", s.chunks_total, s.chunks_full,
                                   s.chunks_under, s.chunks_lost, s.chunks_corrupt);
  if (s.by_sound.size() == 4 && s.chunks_full < s.chunks_total)
    chunks += fmt::format("     with 0, 1, 2, 3 replicas: {}", fmt::join(s.by_sound, "  "));
  if (s.quarantined > 0) chunks += fmt::format("     quarantined {}", s.quarantined);
  std::string capacity = fmt::format("{} used / {}{}", format_size(s.used), format_size(s.capacity), share);
  if (!s.fullest.empty())
    capacity += fmt::format("   fullest {} {}%", ServerNames(session).in(out.name(s.fullest)), s.fullest_percent);
  std::vector<std::pair<std::string, std::string>> fields{
      {"cluster", s.cluster.text()},
      {"health", colored_health(out, s.health) + out.name(codes)},
      {shadow ? "shadow" : "master", role},
      {"servers", servers},
      {"files", fmt::format("{}  directories {}", s.files, s.directories)},
      {"chunks", chunks},
      {"trash", fmt::format("{} files  {}", s.trash_files, format_size(s.trash_bytes))},
      {"capacity", capacity}};
  const bus::Diagnose::Reply diagnosis = ask_diagnosis(session, s);
  const bool explained = s.health != "OK" && !diagnosis.summary.empty();
  std::vector<std::pair<std::string, std::string>> added;  // in a pipe these come last, for scripts that count lines
  if (explained && out.to_terminal()) {
    fields[1].second = fmt::format("{}: {}", colored_health(out, s.health), out.name(diagnosis.summary));
    fields.insert(fields.begin() + 2, {"codes", out.name(fmt::format("{}", fmt::join(s.codes, " ")))});
  } else if (explained) {
    added.emplace_back("cause", diagnosis.summary);
  }
  std::vector<std::string> shares;
  for (const auto& [name, bytes] : bus::shares_of(s.space)) {
    if (bytes > 0) shares.push_back(fmt::format("{} {}", name, format_size(bytes)));
  }
  if (!shares.empty())
    (out.to_terminal() ? fields : added).emplace_back("space", fmt::format("{}", fmt::join(shares, "  ")));
  if (!diagnosis.page.empty()) (out.to_terminal() ? fields : added).emplace_back("page", out.name(diagnosis.page));
  if (s.room.known) {
    const std::string loss = describe_largest_loss(session, s.room);
    const std::string room =
        fmt::format("{} free for files{}{}", format_size(s.room.free), loss.empty() ? "" : "; ", loss);
    (out.to_terminal() ? fields : added).emplace_back("room", out.name(room));
  }
  print_fields(out, fields);
  if (Result<> flushed = out.flush(); !flushed) return fail(std::move(flushed));
  if (explained && !diagnosis.advice.empty()) out.note(escape_for_terminal(diagnosis.advice));
  // A host in a container advertises a path of its own.
  const std::string socket = session.master().starts_with("ipc://") ? session.master() : s.address;
  if (!session.options().local.empty() && socket.starts_with("ipc://"))
    out.hint(fmt::format("While a shell or a mount has this cluster open, libraries can use GFS_MASTER={}",
                         escape_for_terminal(socket)));
  for (const std::string& code : s.codes) {
    // Only codes that the lines above do not show.
    const bool shown = code == "GFS_SERVERS_LOST" || code == "GFS_FEW_SERVERS" || code.starts_with("GFS_CHUNKS_") ||
                       (explained && (code == "GFS_MASTERS_AWAY" || code == "GFS_MASTERS_NO_SPARE"));
    if (code == "GFS_MASTER_BEHIND") {
      out.line(meaning_of(code));
    } else if (!shown && !meaning_of(code).empty()) {
      out.note(meaning_of(code));
    }
  }
  print_fields(out, added);
  return kOk;
}

}  // namespace

const Command kStatus{
    .name = "status",
    .group = "Monitoring",
    .usage = "",
    .summary = "show an overview of the cluster",
    .help = "Example: status",
    .options = {},
    .run = run_status,
};

}  // namespace gfs::cli
