#include "base/units.h"
#include "bus/monitoring/status_json.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

Result<int> run_df(Session& session, const Arguments& arguments) {
  Output& out = session.out();
  auto ask = [](Filesystem& filesystem) { return filesystem.status(); };
  Result<bus::ClusterStatus::Reply> status = session.run<bus::ClusterStatus::Reply>(ask);
  if (!status) return fail(std::move(status));
  std::uint64_t free = status->capacity > status->used ? status->capacity - status->used : 0;
  const bool is_divided = status->space != bus::ClusterStatus::Space();
  if (out.json()) {
    Json json{{"capacity", status->capacity}, {"used", status->used}, {"free", free}};
    if (is_divided) json["space"] = bus::json_of(status->space);
    out.object(std::move(json));
    return kOk;
  }
  const bool human = out.to_terminal() || arguments.has("human");
  auto size = [human](std::uint64_t bytes) { return human ? format_size(bytes) : std::to_string(bytes); };
  std::string share = status->capacity == 0 ? "-" : fmt::format("{}%", status->used * 100 / status->capacity);
  Table table({">CAPACITY", ">USED", ">FREE", ">USED%"});
  table.add({size(status->capacity), size(status->used), size(free), share});
  table.print(out);
  if (!is_divided || !out.to_terminal()) return kOk;
  Table uses({"USED BY", ">SIZE"});
  for (const auto& [name, bytes] : bus::shares_of(status->space)) uses.add({name, size(bytes)});
  out.line("");
  uses.print(out);
  return kOk;
}

}  // namespace

const Command kDf{
    .name = "df",
    .group = "Monitoring",
    .usage = "[-h]",
    .summary = "show used and free disk space",
    .help =
        "Counts raw bytes on all servers, so a file counts once for each replica.\n"
        "On a terminal and with --json, the used space is divided into files, snapshots,\n"
        "trash, quarantine, dead bytes in packs, and other data.\n"
        "Example: df -h",
    .options = {{'h', "human", "", "print sizes with units, such as 1.2 MiB, also in a pipe"}},
    .run = run_df,
};

}  // namespace gfs::cli
