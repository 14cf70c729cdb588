#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/records/following.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/client/whole/checked_file.h"

namespace gfs::cli {

namespace {

using client::File;
using client::Followed;

constexpr std::uint64_t kPiece = 1 << 20;
constexpr std::uint64_t kLines = 10;

struct Wanted {
  bool bytes = false;  // else lines
  std::uint64_t count = kLines;
};

// Searches `text` backwards for the wanted lines or bytes, and reduces `wanted` by those it finds. Returns where the
// output begins, if that is in `text`. A line end at the very end of the file ends the last line and does not begin
// another.
std::optional<std::size_t> begin_in(std::string_view text, bool at_end, Wanted& wanted) {
  if (wanted.bytes) {
    if (text.size() >= wanted.count) return text.size() - wanted.count;
    wanted.count -= text.size();
    return std::nullopt;
  }
  for (std::size_t i = text.size(); i > 0; --i) {
    if (text[i - 1] != '\n' || (at_end && i == text.size())) continue;
    if (--wanted.count == 0) return i;
  }
  return std::nullopt;
}

// Searches backwards, piece by piece.
Task<std::uint64_t> find_begin(std::shared_ptr<File> file, Wanted wanted) {
  std::uint64_t end = file->size();
  if (wanted.count == 0) co_return end;
  const std::uint64_t first = file->info().begin;
  while (end > first) {
    const std::uint64_t begin = std::max(first, (end - 1) / kPiece * kPiece);
    const Result<Bytes> piece = co_await file->read_exactly(begin, end - begin).outcome();
    if (!piece && piece.error().code == Code::not_kept) break;  // it has expired meanwhile
    if (!piece) co_await fail(piece.error());
    const std::optional<std::size_t> found = begin_in(piece->view(), end == file->size(), wanted);
    if (found) co_return begin + *found;
    end = begin;
  }
  co_return end;
}

// The file lives on the client's thread.
struct Tail {
  std::string path;
  Wanted wanted;
  std::shared_ptr<File> file;
  std::uint64_t at = 0;
  bool follow = false;
  std::shared_ptr<client::CheckedFile> source = {};  // of `file`
};

Task<> begin(Tail& tail, Filesystem& filesystem) {
  tail.source = co_await client::CheckedFile::open(filesystem, tail.path, client::Accept::any);
  tail.source->stay_open();
  tail.file = tail.source->file();
  tail.at = co_await find_begin(tail.file, tail.wanted);
}

// Empty at the end of the file, or where the follower has to wait for a write.
Task<Bytes> next_piece(Tail& tail) {
  const Bytes piece = co_await tail.file->read_exactly(tail.at, kPiece - tail.at % kPiece);
  const std::uint64_t settled = tail.follow ? std::max(tail.at, tail.file->first_unsettled()) - tail.at : UINT64_MAX;
  const std::uint64_t size = std::min<std::uint64_t>(piece.size(), settled);
  tail.at += size;
  if (size == 0 && !tail.follow) co_await tail.source->check_end();
  co_return piece.slice(0, size);
}

Task<> drop(Tail& tail) {
  tail.file.reset();
  tail.source.reset();
  co_return;
}

Result<> print_rest(Session& session, Tail& tail) {
  while (true) {
    Result<Bytes> piece = session.run<Bytes>([&tail](Filesystem&) { return next_piece(tail); });
    if (!piece) return fail(std::move(piece));
    if (piece->empty()) return {};
    session.out().data(piece->view());
    Result<> written = session.out().flush();
    if (!written) return written;
  }
}

Result<int> run_tail(Session& session, const Arguments& arguments) {
  Result<std::string> path = session.path(arguments[0]);
  if (!path) return fail(std::move(path));
  Tail tail{*path, {}, {}};
  tail.wanted.bytes = arguments.has("bytes");
  if (tail.wanted.bytes && arguments.has("lines"))
    return fail(Code::invalid_argument, "--lines and --bytes exclude each other");
  Result<std::uint64_t> count =
      tail.wanted.bytes ? parse_size(arguments.value("bytes")) : arguments.number("lines", kLines, 0, UINT64_MAX / 2);
  if (!count) return fail(std::move(count));
  tail.wanted.count = *count;
  tail.follow = arguments.has("follow");
  Result<> done = session.run<void>([&tail](Filesystem& filesystem) { return begin(tail, filesystem); });
  if (done) done = print_rest(session, tail);
  if (tail.file) (void)session.run_to_end<void>([&tail](Filesystem&) { return drop(tail); });
  if (done && tail.follow) {
    Following<client::Follower> following(session, *path, tail.at);
    done = following.print_all([&session](const Followed& news) { session.out().data(news.bytes.view()); });
  }
  if (!done) return fail(std::move(done));
  return kOk;
}

}  // namespace

const Command kTail{
    .name = "tail",
    .group = "Files",
    .usage = "PATH [-n LINES | -c BYTES] [-f]",
    .summary = "print the end of a file, or follow it",
    .help =
        "Writes the bytes unchanged and adds nothing. With -f, the command keeps printing\n"
        "appended data until you press Ctrl-C or the file is removed. It continues across\n"
        "new chunks, server restarts and renames, and it does not poll (see\n"
        "docs/guide/records.md).\n"
        "Example: tail -n 100 -f /logs/today",
    .options = {{'n', "lines", "N", "print the last N lines (default 10); -5 means -n 5", true},
                {'c', "bytes", "SIZE", "print this many bytes instead, such as 4096 or 64KiB"},
                {'f', "follow", "", "keep printing appended data"}},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_tail,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
