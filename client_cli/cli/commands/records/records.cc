#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/files/incomplete_option.h"
#include "client_cli/cli/commands/records/following.h"
#include "client_cli/cli/commands/records/record_output.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/client/record_reader.h"
#include "client_cli/client/whole/checked_file.h"
#include "client_cli/transfer/transfer.h"

namespace gfs::cli {

namespace {

using client::Record;
using client::RecordReader;

constexpr std::size_t kAtOnce = 1 << 20;

// The reader lives on the client's thread.
struct Reading {
  Session& session;
  std::string path;
  std::uint64_t from = 0;
  client::Accept accept = client::Accept::growing;
  std::shared_ptr<client::CheckedFile> source = {};
  std::shared_ptr<RecordReader> reader = {};
  std::string warning = {};
};

Task<std::vector<Record>> some_records(Reading& reading, Filesystem& filesystem) {
  if (!reading.reader) {
    reading.source = co_await client::CheckedFile::open(filesystem, reading.path, reading.accept);
    std::shared_ptr<client::File> file = reading.source->file();
    co_await client::check_record_offset(file, reading.from);
    reading.reader = std::make_shared<RecordReader>(std::move(file), reading.from);
    reading.reader->on_unframed(warning_of_unframed(reading.session, reading.path));
  }
  std::vector<Record> records;
  for (std::size_t bytes = 0; bytes < kAtOnce;) {
    std::optional<Record> record = co_await reading.reader->next();
    if (!record && !records.empty()) break;  // they are printed before an error about the end
    if (!record) {
      if (co_await reading.source->has_more()) continue;
      co_await reading.source->confirm();
      reading.warning = reading.source->warning();
      break;
    }
    bytes += record->after - record->offset;
    records.push_back(std::move(*record));
  }
  co_return records;
}

Task<> drop(Reading& reading) {
  reading.reader.reset();
  reading.source.reset();
  co_return;
}

Result<> print_all(Reading& reading, bool length_prefixed) {
  Output& out = reading.session.out();
  while (true) {
    auto read = [&reading](Filesystem& filesystem) { return some_records(reading, filesystem); };
    Result<std::vector<Record>> records = reading.session.run<std::vector<Record>>(read);
    if (!records) return fail(std::move(records));
    if (records->empty()) return {};
    for (const Record& record : *records) {
      warn_of_missed(reading.session, reading.path, record.offset, record.missed);
      print_record(out, reading.path, record, length_prefixed);
    }
    Result<> written = out.flush();
    if (!written) return written;
  }
}

Result<int> run_records(Session& session, const Arguments& arguments) {
  Result<std::string> path = session.path(arguments[0]);
  if (!path) return fail(std::move(path));
  Result<std::uint64_t> from = arguments.number("from", 0, 0, UINT64_MAX / 2);
  if (!from) return fail(std::move(from));
  const bool length_prefixed = arguments.has("length-prefixed");
  if (arguments.has("follow")) {
    Following<client::RecordFollower> following(session, *path, *from);
    Result<> ended = following.print_all([&](const client::Followed& one) {
      print_record(session.out(), *path, {one.offset, one.after, one.bytes, 0}, length_prefixed);
    });
    return fail(std::move(ended));  // print_all() always ends with an error
  }
  Reading reading{session, *path, *from, accept_for_printing(arguments, session.out())};
  Result<> done = print_all(reading, length_prefixed);
  if (!reading.warning.empty()) session.warn(*path + " " + reading.warning);
  if (reading.source) (void)session.run_to_end<void>([&reading](Filesystem&) { return drop(reading); });
  if (!done) return fail(std::move(done));
  return kOk;
}

}  // namespace

const Command kRecords{
    .name = "records",
    .group = "Records and queues",
    .usage = "PATH [--from OFFSET] [--follow] ...",
    .summary = "read the records that rappend wrote",
    .help =
        "Prints one record per line. Data that is not a record is skipped with a warning.\n"
        "With --json, a record that is not valid UTF-8 is encoded as base64 and marked\n"
        "with \"base64\":true.\n"
        "With --follow, the command keeps printing new records until you press Ctrl-C or\n"
        "the file is removed.\n"
        "Example: records /logs/today --from 65536",
    .options = {{0, "from", "OFFSET", "start at this offset, as printed by rappend or --json"},
                {'f', "follow", "", "keep printing new records"},
                {0, "length-prefixed", "", "frame each record with a 4-byte big-endian length instead of a newline"},
                kIncompleteOption},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_records,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
