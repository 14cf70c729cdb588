#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/chunk_handle.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

using Restored = bus::RestoreChunk::Reply;

Result<int> run_gc_restore(Session& session, const Arguments& arguments) {
  Result<ChunkHandle> handle = parse_handle(arguments[0]);
  if (!handle) return fail(std::move(handle));
  Result<bus::ServerInfo> server = choose_server(session, arguments[1]);
  if (!server) return fail(std::move(server));
  auto restore = [id = server->server, handle = *handle](Filesystem& filesystem) {
    return filesystem.restore_chunk(id, handle);
  };
  Result<Restored> restored = session.run<Restored>(restore);
  if (!restored) return fail(std::move(restored));
  if (session.out().json()) {
    session.out().object({{"handle", hex(*handle)},
                          {"server", server->server.text()},
                          {"version", restored->version.value},
                          {"length", restored->length}});
  }
  return kOk;
}

}  // namespace

const Command kGcRestore{
    .name = "gc restore",
    .group = "Garbage collection",
    .usage = "HANDLE SERVER",
    .summary = "restore a replica from quarantine",
    .help =
        "The replica is restored unchanged. If the quarantine holds several replicas of\n"
        "the chunk, the latest is restored. The server then keeps it for one quarantine\n"
        "period, or until the server restarts. It becomes part of a file only if the\n"
        "master knows the chunk. Restoring an outdated replica is harmless, because its\n"
        "version marks it as stale.\n"
        "Example: gc restore 00010000000000a1 tcp://127.0.0.1:7510",
    .options = {},
    .arguments_min = 2,
    .arguments_max = 2,
    .run = run_gc_restore,
    .takes = {Takes::text, Takes::server},
};

}  // namespace gfs::cli
