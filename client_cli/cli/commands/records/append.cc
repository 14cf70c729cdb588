#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/cli/transfer/remote_log.h"
#include "client_cli/transfer/transfer.h"

namespace gfs::cli {

namespace {

constexpr std::size_t kRecordMax = 16 << 20;
// The sequence of an append's request id is the master's time before the first attempt, so a retry needs only the id.
constexpr std::uint64_t kEarliestTimeMs = 1'000'000'000'000;

Result<std::string> whole(Session& session, const std::string& source) {
  Result<LocalSource> opened = source == "-"
                                   ? LocalSource::borrowed(session.out().streams().input, "standard input", interrupted)
                                   : LocalSource::open(source, true);
  if (!opened) return fail(std::move(opened));
  std::string bytes;
  while (true) {
    Result<std::string> piece = opened->read();
    if (!piece) return piece;
    if (piece->empty()) return bytes;
    bytes += *piece;
    if (bytes.size() > kRecordMax) {
      return fail(Code::too_large, "{} is longer than 16 MiB, the limit for one append", source);
    }
  }
}

Result<int> run_append(Session& session, const Arguments& arguments) {
  Output& out = session.out();
  Result<std::string> path = session.path(arguments[0]);
  if (!path) return fail(std::move(path));
  std::string source = arguments.count() > 1 ? arguments[1] : "-";
  if (source == "-" && session.input_is_script()) {
    return fail(Code::invalid_argument, "standard input is the script itself; append a file instead of -");
  }
  Result<std::optional<RequestId>> request = given_request(arguments, 1);
  if (!request) return fail(std::move(request));
  Result<std::string> bytes = whole(session, source);
  if (!bytes) return fail(std::move(bytes));
  RemoteLog log(session);
  client::AppendOptions options;
  if (*request) {
    options.client = (*request)->client;
    options.repeats_to = (*request)->sequence;
    if (options.repeats_to >= kEarliestTimeMs) options.asked_ms = static_cast<std::int64_t>(options.repeats_to);
    session.keep_client();
  }
  if (bytes->empty()) return fail(Code::invalid_argument, "{} is empty: there is nothing to append", source);
  Result<> opened = log.open(*path, options);
  if (!opened && opened.error().code == Code::invalid_argument && *request && options.asked_ms <= 0) {
    return session.report("append", opened.error(),
                          "the sequence in --req is that time, in ms since 1970; pass the id that gfs-cli has printed");
  }
  if (!opened) return fail(std::move(opened));
  std::uint64_t sequence = options.repeats_to;
  if (!*request) {
    Result<std::int64_t> now = log.now_ms();
    if (!now) return fail(std::move(now));
    sequence = static_cast<std::uint64_t>(*now);
  }
  Result<client::Appended> done = log.append_as(sequence, Bytes::of(std::move(*bytes)));
  if (!done) return fail(std::move(done));
  if (out.json()) {
    out.object(appended_json(*path, *done));
  } else if (arguments.has("show-req")) {
    out.line(fmt::format("{}\t{}", done->offset, done->request.text()));
  } else {
    out.line(std::to_string(done->offset));
  }
  Result<> closed = log.close();
  if (!closed) return fail(std::move(closed));
  return kOk;
}

}  // namespace

const Command kAppend{
    .name = "append",
    .group = "Records and queues",
    .usage = "PATH [FILE|-]",
    .summary = "append bytes as one atomic record",
    .help =
        "Appends up to 16 MiB from FILE or standard input, without framing, and prints\n"
        "the offset. A missing file is created. The bytes are stored exactly once and at\n"
        "the same offset on all replicas, even if failures occur. Use `rappend` for\n"
        "records that can be read back individually. A file takes either records or raw\n"
        "appends, whichever came first.\n"
        "Example: append /logs/today entry.txt",
    .options = with_request_options(),
    .arguments_min = 1,
    .arguments_max = 2,
    .run = run_append,
    .takes = {Takes::new_path, Takes::local},
};

}  // namespace gfs::cli
