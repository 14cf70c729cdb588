#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/request_option.h"

namespace gfs::cli {

namespace {

Result<int> finalize(Session& session, const Arguments& arguments) {
  auto work = [](Filesystem& filesystem) { return filesystem.finish_upgrade(); };
  Result<> done = mutate<void>(session, arguments, 0, work);
  if (!done && done.error().code == Code::conflict) done.error().advice = "run `upgrade finalize` again afterwards";
  if (!done) return fail(std::move(done));
  const auto ask = [](Filesystem& filesystem) { return filesystem.diagnose(); };
  for (const std::string& one : session.run<bus::Diagnose::Reply>(ask).value_or(bus::Diagnose::Reply()).older_clients)
    session.warn(one + " runs another version of gfs and is refused; upgrade and restart it");
  if (!session.out().json()) session.out().note("All masters and chunkservers run the leader's version of gfs.");
  print_mutation(session, arguments, Json::object());
  return kOk;
}

}  // namespace

const Command kUpgradeFinalize{
    .name = "upgrade finalize",
    .group = "Installation and upgrade",
    .usage = "",
    .summary = "check that an upgrade is complete",
    .help =
        "Checks that every master and chunkserver runs the leader's version, and names\n"
        "those that do not. It also warns of clients that the leader has recently refused\n"
        "for their version. It changes nothing, because an upgrade completes by itself.\n"
        "Example: upgrade finalize",
    .options = with_request_options(),
    .run = finalize,
};

}  // namespace gfs::cli
