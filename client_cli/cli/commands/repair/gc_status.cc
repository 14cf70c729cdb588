#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

using Status = bus::CollectionStatus::Reply;
using Server = bus::CollectionStatus::Server;

Json as_json(const Server& server) {
  return {{"server", server.server.text()},    {"address", server.address},
          {"quarantined", server.quarantined}, {"quarantined_bytes", server.quarantined_bytes},
          {"oldest_ms", server.oldest_ms},     {"garbage", server.garbage},
          {"refused", server.refused},         {"unknown", server.unknown}};
}

Result<int> run_gc_status(Session& session, const Arguments&) {
  Output& out = session.out();
  auto ask = [](Filesystem& filesystem) { return filesystem.collection_status(); };
  Result<Status> status = session.run<Status>(ask);
  if (!status) return fail(std::move(status));
  const bool human = out.to_terminal();
  std::uint64_t refused = 0, most_refused = 0;  // the permission is for each server
  const ServerNames names(session);
  Table table({"SERVER", "ADDRESS", ">QUARANTINED", ">BYTES", ">OLDEST", ">GARBAGE", ">REFUSED", ">UNKNOWN"});
  for (const Server& server : status->servers) {
    refused += server.refused;
    most_refused = std::max<std::uint64_t>(most_refused, server.refused);
    if (out.json()) {
      out.object(as_json(server));
      continue;
    }
    std::string oldest = std::to_string(server.oldest_ms);
    if (human) oldest = server.oldest_ms < 0 ? "-" : format_duration(std::chrono::milliseconds(server.oldest_ms));
    table.add({names.of(server.server), out.name(server.address), std::to_string(server.quarantined),
               human ? format_size(server.quarantined_bytes) : std::to_string(server.quarantined_bytes), oldest,
               std::to_string(server.garbage), std::to_string(server.refused), std::to_string(server.unknown)});
  }
  table.print(out);
  if (!status->held_back.empty()) out.note("garbage collection waits: " + status->held_back);
  if (refused > 0) {
    out.note(
        fmt::format("{} replicas wait for permission: more than the servers quarantine automatically in an hour. If so "
                    "much was really deleted: gc allow all --up-to {}",
                    refused, most_refused));
  }
  return kOk;
}

}  // namespace

const Command kGcStatus{
    .name = "gc status",
    .group = "Garbage collection",
    .usage = "",
    .summary = "show the status of garbage collection",
    .help =
        "Counts the replicas that no file needs. GARBAGE replicas have been found and are\n"
        "still on the server. REFUSED is the part of them that exceeds the server's\n"
        "hourly quarantine limit (100 replicas, or 5 % of its replicas) and waits for\n"
        "`gc allow`. QUARANTINED replicas can be recovered with `gc restore` until they\n"
        "are deleted after 3 days. UNKNOWN chunks were never created by this master, so\n"
        "its log may be out of date.\n"
        "Piped output is tab-separated, with sizes in bytes and the age of the oldest\n"
        "replica in milliseconds (-1 if there is none).\n"
        "Example: gc status",
    .options = {},
    .run = run_gc_status,
};

}  // namespace gfs::cli
