#include <poll.h>

#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/transfer/remote_log.h"
#include "client_cli/client/append/appender.h"
#include "client_cli/client/record_format.h"
#include "client_cli/transfer/transfer.h"

namespace gfs::cli {

namespace {

constexpr std::size_t kBytesAtOnce = 4 << 20;  // of records that are appended at the same time
constexpr std::size_t kRecordsAtOnce = 4096;
// Under a kept id each record is a batch, and a chunk remembers 64 of them. This limit makes sure that after a failure
// the later records are still remembered.
constexpr std::size_t kKeptAtOnce = 16;

// Splits the input into records.
class Cutter {
 public:
  struct Options {
    bool length_prefixed = false, raw = false;
    bool crlf = false;  // a line ends with \r\n, or \n alone
  };
  explicit Cutter(Options options)
      : length_prefixed_(options.length_prefixed), raw_(options.raw), crlf_(options.crlf) {}

  void add(std::string_view bytes) {
    if (!looked_at_) look_at(bytes);
    waiting_.append(bytes);
  }
  // What is probably wrong with the input; once.
  std::optional<std::string_view> take_doubt() { return std::exchange(doubt_, std::nullopt); }
  // The next whole record; nothing if more input is needed. An error ends the input.
  Result<std::optional<Bytes>> next(bool at_end) {
    std::string_view rest = std::string_view(waiting_).substr(used_);
    std::size_t before = length_prefixed_ ? 4 : 0, size = 0, after = 0;
    bool whole = false;
    if (length_prefixed_ && rest.size() >= 4) {
      for (int i = 0; i < 4; ++i) size = size << 8 | static_cast<unsigned char>(rest[static_cast<std::size_t>(i)]);
      whole = rest.size() - 4 >= size;
    } else if (!length_prefixed_) {
      std::size_t end = rest.find('\n');
      whole = end != std::string_view::npos || (at_end && !rest.empty());
      size = std::min(end, rest.size());
      after = end == std::string_view::npos ? 0 : 1;
    }
    std::size_t limit = client::kRecordMax;
    if (size > limit) return fail(Code::too_large, "record {}: longer than {} bytes", number_ + 1, limit);
    if (whole && raw_ && length_prefixed_ && size == 0) {
      return fail(Code::invalid_argument, "record {}: it is empty, and --raw cannot store an empty record",
                  number_ + 1);
    }
    if (!whole && at_end && !rest.empty()) {
      return fail(Code::invalid_argument, "record {}: the input ends in the middle of it", number_ + 1);
    }
    if (!whole) {
      waiting_.erase(0, used_);
      used_ = 0;
      return std::optional<Bytes>();
    }
    ++number_;
    used_ += before + size + after;
    if (crlf_ && after == 1 && size > 0 && rest[size - 1] == '\r') --size;
    // With --raw a line keeps its line end.
    std::string_view record = rest.substr(before, raw_ ? size + after : size);
    return std::optional(raw_ ? Bytes::copy_of(record.data(), record.size()) : Bytes::of(client::framed(record)));
  }

 private:
  // Judges by the first bytes. Lines keep every byte, so these records would not be what people expect.
  void look_at(std::string_view bytes) {
    looked_at_ = true;
    if (length_prefixed_ || raw_) return;
    const std::size_t end = bytes.find('\n');
    const bool marked = bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff");
    const bool half_zero = bytes.size() >= 4 && (bytes[0] == 0) != (bytes[1] == 0) &&
                           (bytes[0] == 0) == (bytes[2] == 0) && (bytes[1] == 0) == (bytes[3] == 0);
    if (marked || half_zero) {
      doubt_ =
          "the input looks like UTF-16, whose lines are cut in the middle of a character: iconv -f UTF-16 -t UTF-8";
    } else if (!crlf_ && end != std::string_view::npos && end > 0 && bytes[end - 1] == '\r') {
      doubt_ = "the input's lines end with CR LF, and each record keeps its CR: --crlf leaves it out";
    }
  }

  const bool length_prefixed_;
  const bool raw_;
  const bool crlf_;
  bool looked_at_ = false;
  std::optional<std::string_view> doubt_;
  std::string waiting_;
  std::size_t used_ = 0;
  std::uint64_t number_ = 0;
};

bool more_at_once(int descriptor) {
  pollfd one{descriptor, POLLIN, 0};
  return poll(&one, 1, 0) > 0 && (one.revents & POLLIN) != 0;
}

// The outcome of the input so far.
struct Done {
  std::uint64_t leading = 0;          // records that are done before the first failure
  std::uint64_t behind = 0;           // records that are done after it
  bool unknown = false;               // a failed record may have been appended
  std::optional<std::int64_t> since;  // under a kept id: the master's time before the latest records were sent
};

// Appends the records, and prints the offsets of those before the first failure.
Result<> append_group(Session& session, RemoteLog& log, const std::string& path, std::vector<Bytes> records,
                      std::size_t at_once, Done& done) {
  Output& out = session.out();
  std::optional<Error> failed;
  for (std::optional<Result<client::Appended>>& one : log.append(std::move(records), at_once)) {
    if (!one) continue;
    if (!*one && (*one).error().outcome() == Outcome::may_have_happened) done.unknown = true;
    if (!*one && !failed) failed = (*one).error();
    if (failed) {
      if (*one) ++done.behind;
      continue;
    }
    ++done.leading;
    if (out.json()) {
      out.object(appended_json(path, **one));
    } else {
      out.line(std::to_string((*one)->offset));
    }
  }
  Result<> written = out.flush();
  if (failed) return fail(std::move(*failed));
  return written;
}

Result<> append_all(Session& session, RemoteLog& log, const std::string& path, Cutter& cutter, bool kept, Done& done) {
  const std::size_t at_once = kept ? kKeptAtOnce : kRecordsAtOnce;
  int input = session.out().streams().input;
  LocalSource source = LocalSource::borrowed(input, "standard input", interrupted);
  for (bool at_end = false;;) {
    std::vector<Bytes> records;
    std::optional<Error> bad;
    std::size_t bytes = 0;
    while (records.size() < kRecordsAtOnce && bytes < kBytesAtOnce) {
      Result<std::optional<Bytes>> record = cutter.next(at_end);
      if (record && *record) {
        bytes += (*record)->size();
        records.push_back(std::move(**record));
        continue;
      }
      if (!record) bad = std::move(record).error();
      if (bad || at_end || (!records.empty() && !more_at_once(input))) break;
      Result<std::string> piece = source.read_some();
      if (!piece) {
        bad = std::move(piece).error();
        break;
      }
      at_end = piece->empty();
      cutter.add(*piece);
      if (const std::optional<std::string_view> doubt = cutter.take_doubt()) session.warn(*doubt);
    }
    const bool nothing = records.empty();
    if (!nothing && kept) {
      Result<std::int64_t> now = log.now_ms();
      if (!now) return fail(std::move(now));  // none of these records was sent
      done.since = *now;
    }
    if (!nothing) {
      Result<> appended = append_group(session, log, path, std::move(records), at_once, done);
      if (!appended) return appended;
    }
    if (bad) return fail(std::move(*bad));
    if (nothing) return {};
  }
}

std::string records_text(std::uint64_t count) {
  return fmt::format("{} {}", count, count == 1 ? "record is" : "records are");
}

// How to continue. Only under a kept id can the failed record be sent again: otherwise a repeat would not be
// recognised.
std::string advice(const Done& done, const Error& error, const client::AppendOptions& options) {
  const std::uint64_t next = done.leading + 1, sequence = options.next_sequence + done.leading;
  if (options.client.nil() && (done.unknown || done.behind > 0)) {
    return fmt::format(
        "run `records` to see which records from record {} on were appended; a retry without --client may create "
        "duplicates",
        next);
  }
  if (options.client.nil()) return fmt::format("continue with the input from record {}", next);
  if (error.code == Code::conflict) {
    return fmt::format("check --first: this client used sequence {} for another record", sequence);
  }
  if (error.code == Code::record_expired && error.cause == Cause::record_removed) {
    if (done.behind == 0 && !done.unknown)
      return fmt::format("continue with a new --client and the input from record {}", next);
    return fmt::format(
        "run `records` to see which records from record {} on are missing, and append only those with a new --client",
        next);
  }
  const bool is_dated = options.asked_ms > 0 && sequence <= options.repeats_to;
  if (error.code == Code::record_expired && is_dated) {
    return fmt::format(
        "run `records` to count how many from record {} on are there (an earlier run appended them in order, without "
        "gaps); if K are there, continue with --client {} --first {}+K and the input from record {}+K, with the "
        "current "
        "time as --since",
        next, options.client, sequence, next);
  }
  if (error.code == Code::record_expired) {
    return fmt::format(
        "run `records` to see whether record {} is there; then continue with --client {} --first {} and the "
        "input from record {}, with the current time as --since",
        next, options.client, sequence + 1, next + 1);
  }
  const std::optional<std::int64_t> since = is_dated ? options.asked_ms : done.since;
  return fmt::format("continue with --client {} --first {}{} and the input from record {}", options.client, sequence,
                     since ? fmt::format(" --since {}", *since) : "", next);
}

// Reports the progress and the error, and returns the exit code.
int report_stopped(Session& session, Error error, const Done& done, const client::AppendOptions& options) {
  error.message += fmt::format("; {} done", records_text(done.leading));
  if (done.behind > 0) {
    error.message += fmt::format(", and {} more after record {}", done.behind, done.leading + 1);
  }
  int code = session.report("rappend", error, advice(done, error, options));
  if (code == kInterrupted) return code;
  if (done.leading + done.behind > 0) return kPartly;
  return options.client.nil() && done.unknown ? kFailed : code;  // kUnavailable would mean: safe to repeat
}

Result<int> run_rappend(Session& session, const Arguments& arguments) {
  Result<std::string> path = session.path(arguments[0]);
  if (!path) return fail(std::move(path));
  if (session.input_is_script()) {
    return fail(Code::invalid_argument, "standard input is the script itself; run rappend by itself");
  }
  if (arguments.has("crlf") && (arguments.has("raw") || arguments.has("length-prefixed")))
    return fail(Code::invalid_argument, "--crlf is for lines: not with --raw or --length-prefixed");
  client::AppendOptions options;
  options.kind = arguments.has("raw") ? client::AppendKind::raw : client::AppendKind::records;
  if (arguments.has("client")) {
    std::optional<ClientId> client = ClientId::parse(arguments.value("client"));
    if (!client || client->nil()) {
      return fail(Code::invalid_argument, "--client {}: an id has 32 hex digits, such as uuidgen prints",
                  escape_for_terminal(arguments.value("client").substr(0, 100)));
    }
    options.client = *client;
    session.keep_client();
  }
  Result<std::uint64_t> first = arguments.number("first", 1, 1, UINT64_MAX / 2);
  if (!first) return fail(std::move(first));
  options.next_sequence = *first;
  if (!options.client.nil())
    options.repeats_to = *first + client::kRememberedBatches - 1;  // no run has sent later ones
  if (arguments.has("since")) {
    if (options.client.nil()) return fail(Code::invalid_argument, "--since: only a writer with --client can repeat");
    Result<std::uint64_t> since = arguments.number("since", 0, 0, INT64_MAX);
    if (!since) return fail(std::move(since));
    options.asked_ms = static_cast<std::int64_t>(*since);
  }
  RemoteLog log(session);
  Result<> done = log.open(*path, options);
  if (!done) return fail(std::move(done));
  Cutter cutter({arguments.has("length-prefixed"), arguments.has("raw"), arguments.has("crlf")});
  const bool kept = !options.client.nil();
  Done appended;
  done = append_all(session, log, *path, cutter, kept, appended);
  Result<> closed = log.close();  // also after an error, so that what was appended is on disk
  if (closed) return done ? kOk : report_stopped(session, std::move(done).error(), appended, options);
  if (!done && appended.leading + appended.behind == 0)
    return report_stopped(session, std::move(done).error(), appended, options);
  Error error = done ? std::move(closed).error() : std::move(done).error();
  error.message += fmt::format("; {} done, but perhaps not on every disk", records_text(appended.leading));
  std::string hint =
      "a power cut or a restore can lose records that were not synced; when the cluster is healthy, run `records` to "
      "see which are there";
  if (!done) hint += ". If none is missing, " + advice(appended, error, options);
  int code = session.report("rappend", error, hint);
  return code == kInterrupted || appended.leading + appended.behind == 0 ? code : kPartly;
}

}  // namespace

const Command kRappend{
    .name = "rappend",
    .group = "Records and queues",
    .usage = "PATH [--client ID] ...",
    .summary = "append records from standard input",
    .help =
        "Appends each line as a record, framed so that `records` can read it back, and\n"
        "prints the offsets in input order. A missing file is created. A file takes\n"
        "either records or raw appends, whichever came first.\n"
        "The command stops at the first record that fails and reports how many were\n"
        "appended; their offsets have been printed. It exits with status 7 if only some\n"
        "records were appended.\n"
        "With --client, you can resume at the failed record by passing the --first value\n"
        "from the error message. If that record was in fact appended, it is not\n"
        "duplicated. The cluster remembers the last 64 records of each id for an hour, so\n"
        "resume at the failed record, not at the beginning.\n"
        "--client needs --since, unless it is $GFS_JOB. Pass $(date +%s%3N) in the first\n"
        "run, and the value from the message when you resume. A retry that the cluster no\n"
        "longer remembers is then refused instead of being appended twice.\n"
        "Example: rappend /logs/today < lines.txt",
    .options = {{0, "length-prefixed", "",
                 "each record starts with a 4-byte big-endian length instead of ending with a newline"},
                {0, "client", "ID", "id of the writer; reuse it only to resume the same input"},
                {0, "first", "N", "sequence number of the first record (default 1)"},
                {0, "since", "MS", "with --client: a time before the first attempt, in ms since 1970"},
                {0, "crlf", "", "strip the CR from lines that end with CR LF"},
                {0, "raw", "", "append without framing; `records` cannot read such data"}},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_rappend,
};

}  // namespace gfs::cli
