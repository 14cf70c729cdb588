#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/each_path.h"
#include "client_cli/cli/transfer/remote_stream.h"

namespace gfs::cli {

namespace {

Result<> write_file(Session& session, const std::string& path, std::uint64_t from) {
  RemoteReader reader(session);
  Result<> opened = reader.open(path, from);
  if (!opened) return opened;
  while (true) {
    Result<Bytes> piece = reader.next();
    if (!piece) return fail(std::move(piece));
    if (piece->empty()) return {};
    session.out().data(piece->view());
    Result<> written = session.out().flush();
    if (!written) return written;
  }
}

Result<int> run_cat(Session& session, const Arguments& arguments) {
  Result<std::uint64_t> from = arguments.number("offset", 0, 0, UINT64_MAX / 2);
  if (!from) return fail(std::move(from));
  return for_each_path(session, "cat", arguments.rest(),
                       [&](const std::string& path) { return write_file(session, path, *from); });
}

}  // namespace

const Command kCat{
    .name = "cat",
    .group = "Files",
    .usage = "PATH... [--offset N]",
    .summary = "write files to standard output",
    .help =
        "Writes the bytes unchanged and adds nothing.\n"
        "Example: cat /logs/today | grep error",
    .options = {{0, "offset", "N", "start at this byte offset"}},
    .arguments_min = 1,
    .arguments_max = 1000,
    .run = run_cat,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
