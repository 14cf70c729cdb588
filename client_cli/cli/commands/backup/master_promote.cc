#include "base/units.h"
#include "bus/address.h"
#include "client_cli/cli/commands/backup/operator_calls.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

using Promoted = bus::PromoteShadow::Reply;

Result<int> run_promote(Session& session, const Arguments& arguments) {
  Result<bus::Address> address = bus::master_address(arguments[0]);
  if (!address) return fail(std::move(address));
  const bool off = arguments.has("master-is-off");
  auto work = [shadow = *address, off](Filesystem& fs) { return promote_shadow(fs, shadow, off); };
  Result<Promoted> done = session.run<Promoted>(work);
  if (!done) return fail(std::move(done));
  Output& out = session.out();
  if (out.json()) {
    out.object({{"master", *address}, {"epoch", done->epoch}, {"index", done->index}, {"behind_ms", done->behind_ms}});
    return kOk;
  }
  out.note(fmt::format("{} is the master now; it last heard from the other one {} ago", out.name(*address),
                       format_duration(std::chrono::milliseconds(done->behind_ms))));
  out.note(fmt::format("Point clients and mounts at it with `--master {}`.", *address));
  return kOk;
}

}  // namespace

const Command kMasterPromote{
    .name = "master promote",
    .group = "Backup and recovery",
    .usage = "[--master-is-off] SHADOW",
    .summary = "promote a shadow to replace a lost master",
    .help =
        "SHADOW is the address of a standby, which is a shadow that stores its state on\n"
        "disk (`gfs-master --follow ADDR --data DIR`). Chunkservers switch to it within\n"
        "seconds and never return to the lost master. The command is refused while a\n"
        "master responds, or if half of the chunkservers are unreachable and might still\n"
        "have a master.\n"
        "Example: master promote --master-is-off pi2",
    .options = {{0, "master-is-off", "", "confirm that the old master's machine is off or dead"}},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_promote,
    .takes = {Takes::text},
};

}  // namespace gfs::cli
