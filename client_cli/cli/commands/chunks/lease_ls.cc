#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

using Lease = bus::ListLeases::Lease;

Result<int> run_lease_ls(Session& session, const Arguments&) {
  Output& out = session.out();
  auto ask = [](Filesystem& filesystem) { return filesystem.leases(); };
  Result<std::vector<Lease>> leases = session.run<std::vector<Lease>>(ask);
  if (!leases) return fail(std::move(leases));
  const ServerNames names(session);
  Table table({"HANDLE", "INODE", ">INDEX", ">VERSION", "PRIMARY", "ADDRESS", ">REMAINING"});
  for (const Lease& lease : *leases) {
    if (out.json()) {
      out.object({{"handle", hex(lease.handle)},
                  {"inode", hex(lease.inode)},
                  {"index", lease.index},
                  {"version", lease.version.value},
                  {"primary", lease.primary.text()},
                  {"address", lease.address},
                  {"remaining_ms", lease.remaining_ms}});
      continue;
    }
    std::string remaining = out.to_terminal() ? format_duration(std::chrono::milliseconds(lease.remaining_ms))
                                              : std::to_string(lease.remaining_ms);
    table.add({hex(lease.handle), hex(lease.inode), std::to_string(lease.index), std::to_string(lease.version.value),
               names.of(lease.primary), out.name(lease.address), remaining});
  }
  if (!out.json() && !leases->empty()) table.print(out);
  return kOk;
}

}  // namespace

const Command kLeaseLs{
    .name = "lease ls",
    .group = "Chunks and leases",
    .usage = "",
    .summary = "list chunk leases and their primaries",
    .help =
        "Shows which server orders the writes to each chunk, and how long its lease\n"
        "lasts. A lease is extended as long as the master receives the server's\n"
        "heartbeats. Piped output is tab-separated, with times in milliseconds.\n"
        "Example: lease ls",
    .options = {},
    .run = run_lease_ls,
};

}  // namespace gfs::cli
