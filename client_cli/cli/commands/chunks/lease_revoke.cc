#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/chunk_handle.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/request_option.h"

namespace gfs::cli {

namespace {

using Revoked = bus::RevokeLease::Reply;

Result<int> run_lease_revoke(Session& session, const Arguments& arguments) {
  Result<ChunkHandle> handle = parse_handle(arguments[0]);
  if (!handle) return fail(std::move(handle));
  auto revoke = [handle = *handle](Filesystem& filesystem) { return filesystem.revoke_lease(handle); };
  Result<Revoked> revoked = mutate<Revoked>(session, arguments, 1, revoke);
  if (!revoked) return fail(std::move(revoked));
  Json json{{"handle", hex(*handle)}, {"version", revoked->version.value}, {"primary", nullptr}};
  if (!revoked->primary.nil()) json["primary"] = revoked->primary.text();
  print_mutation(session, arguments, std::move(json));
  return kOk;
}

}  // namespace

const Command kLeaseRevoke{
    .name = "lease revoke",
    .group = "Chunks and leases",
    .usage = "HANDLE",
    .summary = "revoke the lease of a chunk's primary",
    .help =
        "The primary loses its lease immediately and cannot apply further writes. The\n"
        "chunk gets a new version, and a different primary if one is available. Clients\n"
        "retry their writes in progress at the new primary.\n"
        "Example: lease revoke 00000000000000a1",
    .options = with_request_options(),
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_lease_revoke,
    .takes = {Takes::text},
};

}  // namespace gfs::cli
