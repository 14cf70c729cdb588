#include "base/encoding/crc32c.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/each_path.h"
#include "client_cli/cli/commands/files/incomplete_option.h"
#include "client_cli/cli/output/progress.h"
#include "client_cli/cli/transfer/remote_stream.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

Result<> print_checksum(Session& session, const std::string& path, client::Accept accept) {
  Output& out = session.out();
  RemoteReader reader(session, accept);
  Result<> opened = reader.open(path, std::nullopt);
  if (!opened) return opened;
  Progress progress(out, std::string(base_name(path)), reader.remaining());
  std::uint32_t sum = 0;
  std::uint64_t bytes = 0;
  while (true) {
    Result<Bytes> piece = reader.next();
    if (!piece) return fail(std::move(piece));
    if (piece->empty()) break;
    sum = crc32c(piece->span(), sum);
    bytes += piece->size();
    progress.add(piece->size());
  }
  const std::string hex_sum = fmt::format("{:08x}", sum);
  if (out.json()) {
    out.object({{"path", path}, {"size", bytes}, {"crc32c", hex_sum}});
  } else {
    out.line(hex_sum + "  " + out.name(path));
  }
  return {};
}

Result<int> run_checksum(Session& session, const Arguments& arguments) {
  return for_each_path(session, "checksum", arguments.rest(),
                       [&](const std::string& path) { return print_checksum(session, path, accept_of(arguments)); });
}

}  // namespace

const Command kChecksum{
    .name = "checksum",
    .group = "Files",
    .usage = "PATH... [--incomplete]",
    .summary = "compute the CRC32C of files",
    .help =
        "Reads each file completely and verifies every block. Of a file with a retention\n"
        "policy, it reads the part that is still kept.\n"
        "Example: checksum /backup/disk.img",
    .options = {kIncompleteOption},
    .arguments_min = 1,
    .arguments_max = kManyArguments,
    .run = run_checksum,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
