#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/request_option.h"

namespace gfs::cli {

namespace {

Result<int> finalize(Session& session, const Arguments& arguments) {
  auto work = [](Filesystem& filesystem) { return filesystem.finish_upgrade(); };
  Result<> done = mutate<void>(session, arguments, 0, work);
  if (!done) return fail(std::move(done));
  const auto ask = [](Filesystem& filesystem) { return filesystem.diagnose(); };
  for (const std::string& one : session.run<bus::Diagnose::Reply>(ask).value_or(bus::Diagnose::Reply()).older_clients)
    session.warn(one + " is older than the masters, so newer guarantees do not apply to it; upgrade and restart it");
  print_mutation(session, arguments, Json::object());
  return kOk;
}

}  // namespace

const Command kUpgradeFinalize{
    .name = "upgrade finalize",
    .group = "Installation and upgrade",
    .usage = "",
    .summary = "finish an upgrade and disable rollback",
    .help =
        "After an upgrade, the master writes only what the previous version can read, so\n"
        "that you can roll back. Until you run this command, changes that the previous\n"
        "version could not read are refused or are made in the old way. Upgrade all\n"
        "masters first. It warns of chunkservers, mounts and S3 gateways that run an\n"
        "older version.\n"
        "Example: upgrade finalize",
    .options = with_request_options(),
    .run = finalize,
};

}  // namespace gfs::cli
