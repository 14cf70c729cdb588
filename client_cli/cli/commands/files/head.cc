#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/each_path.h"
#include "client_cli/cli/transfer/remote_stream.h"

namespace gfs::cli {

namespace {

constexpr std::uint64_t kLines = 10;

struct Wanted {
  bool bytes = false;  // else lines
  std::uint64_t count = kLines;
};

// Returns how many bytes of `text` to print, and subtracts them (or their lines) from `wanted`.
std::size_t take(std::string_view text, Wanted& wanted) {
  if (wanted.bytes) {
    const auto size = static_cast<std::size_t>(std::min<std::uint64_t>(wanted.count, text.size()));
    wanted.count -= size;
    return size;
  }
  std::size_t end = 0;
  while (wanted.count > 0 && end < text.size()) {
    const std::size_t line_end = text.find('\n', end);
    if (line_end == std::string_view::npos) return text.size();
    end = line_end + 1;
    --wanted.count;
  }
  return end;
}

Result<> print_head(Session& session, const std::string& path, Wanted wanted) {
  RemoteReader reader(session, client::Accept::any);
  Result<> opened = reader.open(path, std::nullopt);
  if (!opened) return opened;
  while (wanted.count > 0) {
    Result<Bytes> piece = reader.next();
    if (!piece) return fail(std::move(piece));
    if (piece->empty()) break;
    session.out().data(piece->view().substr(0, take(piece->view(), wanted)));
    Result<> written = session.out().flush();
    if (!written) return written;
  }
  return {};
}

Result<int> run_head(Session& session, const Arguments& arguments) {
  Wanted wanted{.bytes = arguments.has("bytes")};
  if (wanted.bytes && arguments.has("lines"))
    return fail(Code::invalid_argument, "--lines and --bytes exclude each other");
  Result<std::uint64_t> count =
      wanted.bytes ? arguments.size("bytes", 0, UINT64_MAX / 2) : arguments.number("lines", kLines, 0, UINT64_MAX / 2);
  if (!count) return fail(std::move(count));
  wanted.count = *count;
  bool first = true;
  return for_each_path(session, "head", arguments.rest(), [&](const std::string& path) {
    Output& out = session.out();
    if (arguments.count() > 1) out.line(fmt::format("{}==> {} <==", first ? "" : "\n", out.name(path)));
    first = false;
    return print_head(session, path, wanted);
  });
}

}  // namespace

const Command kHead{
    .name = "head",
    .group = "Files",
    .usage = "[-n LINES | -c BYTES] PATH...",
    .summary = "print the beginning of files",
    .help =
        "Writes the bytes unchanged. With several files, each is preceded by a line with\n"
        "its name.\n"
        "Example: head -5 /logs/today",
    .options = {{'n', "lines", "N", "print the first N lines (default 10)", true},
                {'c', "bytes", "SIZE", "print this many bytes instead, such as 4096 or 64KiB"}},
    .arguments_min = 1,
    .arguments_max = kManyArguments,
    .run = run_head,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
