// Open files, and reads and writes by position.
#include <algorithm>
#include <cstring>
#include <limits>
#include <optional>
#include <vector>

#include "client_cli/c/append_mode.h"
#include "client_cli/c/calls.h"
#include "client_cli/c/left_open.h"
#include "client_cli/client/io/open_file.h"
#include "client_cli/client/whole/checked_file.h"

using namespace gfs;  // the C API is in the global namespace
using client::Filesystem;

struct gfs_file {
  // The range [begin, end) of a failed write, and its error.
  struct Missing {
    std::uint64_t begin = 0, end = 0;
    Error why;
  };

  const c::Core core;
  std::shared_ptr<client::File> file;                       // a replacement that is shortened gets a new one
  const std::optional<c::Place> replaces;                   // with GFS_REPLACE: where the file is published on close
  const std::shared_ptr<client::CheckedFile> checked = {};  // if it is open only for reading; it owns `file`

  // Used on the client's thread. Only a replacement streams its writes, because it is invisible until it is complete.
  std::uint64_t end = 0;         // the end of the written data, including writes in flight
  bool streams = false;          // writes are in flight
  bool may_stream = true;        // no write has failed
  std::vector<Missing> missing;  // failed ranges that have not been rewritten yet
  Semaphore turn{1};             // serializes the calls
  c::HandleUses uses;
  std::optional<c::AppendMode> appends;  // with GFS_APPEND
  std::optional<Error> failed_write;     // the last write, unless the file is a replacement
};

namespace {

constexpr std::size_t kPiece = 16 << 20;
constexpr std::size_t kStreamed = 1 << 20;  // shorter writes are synchronous

Task<std::uint64_t> write(std::shared_ptr<client::File> file, std::uint64_t offset, std::size_t size, c::Part part) {
  for (std::size_t at = 0; at < size; at += kPiece) {
    Bytes piece = part(at, std::min(kPiece, size - at));
    co_await file->write(offset + at, std::move(piece));
  }
  co_return size;
}

std::uint64_t shown_size(const gfs_file* file) { return std::max(file->end, file->file->size()); }

Task<> notice_growth(gfs_file* file) {
  if (file->checked) co_return co_await file->checked->refresh();
  if (!file->replaces) co_await client::notice_growth(file->file);
}

Task<std::uint64_t> current_size(gfs_file* file) {
  if (file->checked) co_return co_await file->checked->size();
  co_await notice_growth(file);
  co_return shown_size(file);
}

// Reads at most kPiece bytes at an offset. A short piece is the last one.
using ReadPiece = std::function<Task<Bytes>(std::uint64_t offset, std::size_t size)>;

Task<std::uint64_t> read(ReadPiece read_piece, std::uint64_t offset, char* to, std::size_t size) {
  std::size_t done = 0;
  for (bool goes_on = true; goes_on;) {
    const Bytes piece = co_await read_piece(offset + done, std::min(kPiece, size - done));
    if (!piece.empty()) std::memcpy(to + done, piece.data(), piece.size());
    done += piece.size();
    goes_on = piece.size() == kPiece && done < size;
  }
  co_return done;
}

ReadPiece pieces_of(gfs_file* file) {
  return [file](std::uint64_t offset, std::size_t size) -> Task<Bytes> {
    if (file->checked) co_return co_await file->checked->read(offset, size);
    if (size > file->file->size() - std::min(offset, file->file->size())) co_await notice_growth(file);
    co_return co_await file->file->read(offset, size);
  };
}

// For a read by path, which is confirmed once, after its last piece.
ReadPiece pieces_of(const client::CheckedFile& source) {
  return [&source](std::uint64_t offset, std::size_t size) -> Task<Bytes> {
    Bytes piece = co_await source.file()->read(offset, size);
    if (piece.size() < size) co_await source.check_end();
    co_return piece;
  };
}

// Serializes the calls on a replacement. Other files do not stream, so their calls may run concurrently.
Task<Semaphore::Held> serialize_call(gfs_file* file) {
  if (!file->replaces) co_return Semaphore::Held();
  co_return co_await file->turn.take(1);
}

// Waits for the writes that are in flight.
Task<> wait_for_writes(gfs_file* file) {
  if (!file->streams) co_return;
  co_await file->file->sync();
  file->streams = false;
}

Task<std::uint64_t> write_new(gfs_file* file, std::uint64_t offset, std::size_t size, c::Part part) {
  const bool streamed = file->may_stream && offset == file->end && size >= kStreamed;
  if (!streamed) co_await wait_for_writes(file);
  file->streams = file->streams || streamed;
  Result<> written;
  for (std::size_t at = 0; streamed && written && at < size; at += kStreamed) {
    Bytes piece = part(at, std::min(kStreamed, size - at));
    written = co_await file->file->append(std::move(piece)).outcome();
  }
  if (!streamed) {
    Result<std::uint64_t> done = co_await write(file->file, offset, size, std::move(part)).outcome();
    if (!done) written = fail(std::move(done));
  }
  file->may_stream = file->may_stream && written;
  co_await std::move(written);
  file->end = std::max(file->end, offset + size);
  co_return size;
}

Task<std::uint64_t> noting_failure(gfs_file* file, Task<std::uint64_t> writing) {
  Result<std::uint64_t> written = co_await std::move(writing).outcome();
  file->failed_write = written ? std::nullopt : std::optional(written.error());
  co_return co_await std::move(written);
}

Task<std::uint64_t> append_to(gfs_file* file, Bytes bytes) {
  if (!file->appends)
    co_await fail(Code::invalid_argument, "{} was not opened with GFS_APPEND", file->file->info().path);
  if (bytes.empty()) co_return co_await current_size(file);
  co_return co_await noting_failure(file, file->appends->append(std::move(bytes)));
}

Task<std::uint64_t> write_to(gfs_file* file, std::uint64_t offset, std::size_t size, c::Part part) {
  if (file->appends)
    co_await fail(Code::invalid_argument, "{} is open for appending, so a write cannot have an offset",
                  file->file->info().path);
  if (!file->replaces) co_return co_await noting_failure(file, write(file->file, offset, size, std::move(part)));
  const Semaphore::Held turn = co_await serialize_call(file);
  Result<std::uint64_t> written = co_await write_new(file, offset, size, std::move(part)).outcome();
  const std::uint64_t end = offset + std::min<std::uint64_t>(size, std::numeric_limits<std::uint64_t>::max() - offset);
  std::vector<gfs_file::Missing> missing;
  for (const gfs_file::Missing& one : file->missing) {
    if (one.begin < offset) missing.push_back({one.begin, std::min(one.end, offset), one.why});
    if (one.end > end) missing.push_back({std::max(one.begin, end), one.end, one.why});
  }
  if (!written && size > 0) missing.push_back({offset, end, written.error()});
  file->missing = std::move(missing);
  co_return co_await std::move(written);
}

Task<std::uint64_t> read_from(gfs_file* file, std::uint64_t offset, char* to, std::size_t size) {
  const Semaphore::Held turn = co_await serialize_call(file);
  co_await wait_for_writes(file);
  co_return co_await read(pieces_of(file), offset, to, size);
}

Task<> sync(gfs_file* file) {
  const Semaphore::Held turn = co_await serialize_call(file);
  if (file->appends) co_await file->appends->sync();
  co_await file->file->sync();
}

client::OpenFile& open_file(gfs_file* file) { return static_cast<client::OpenFile&>(*file->file); }

Task<gfs_info> describe(gfs_file* file) {
  const Semaphore::Held turn = co_await serialize_call(file);
  co_await notice_growth(file);
  gfs_info info = c::shown(co_await open_file(file).stat());
  info.size = shown_size(file);
  if (!file->replaces) co_return info;
  const bus::Attributes& kept = file->replaces->how.attributes;
  info.mode = kept.mode;
  info.uid = kept.uid;
  info.gid = kept.gid;
  co_return info;
}

Task<> copy_start(std::shared_ptr<client::File> source, std::shared_ptr<client::File> target, std::uint64_t size) {
  for (std::uint64_t at = 0; at < size; at += kStreamed) {
    Bytes piece = co_await source->read(at, std::min<std::uint64_t>(kStreamed, size - at));
    co_await target->append(std::move(piece));
  }
  co_await target->sync();
}

// The master truncates only files that have a name, so a replacement starts again with the part that remains.
Task<> truncate_replacement(Filesystem& filesystem, gfs_file* file, std::uint64_t size) {
  const Semaphore::Held turn = co_await serialize_call(file);
  co_await wait_for_writes(file);
  if (size > file->end) {
    Bytes zero = Bytes::of(std::string(1, '\0'));
    co_await file->file->write(size - 1, std::move(zero));
  } else if (size < file->end) {
    std::shared_ptr<client::File> other = co_await filesystem.begin_file(file->replaces->path);
    Result<> copied = co_await copy_start(file->file, other, size).outcome();
    if (copied) std::swap(file->file, other);
    (void)co_await filesystem.drop_file(std::move(other)).outcome();
    co_await std::move(copied);
  }
  file->end = size;
  std::erase_if(file->missing, [size](const gfs_file::Missing& one) { return one.begin >= size; });
  for (gfs_file::Missing& one : file->missing) one.end = std::min(one.end, size);
}

Task<> truncate_file(Filesystem& filesystem, gfs_file* file, std::uint64_t size) {
  if (file->replaces) co_return co_await truncate_replacement(filesystem, file, size);
  if (file->appends) co_await file->appends->sync();
  if (size > 0) {
    client::FileInfo found = co_await open_file(file).stat();
    if (found.begin > 0) found.size = co_await current_size(file);
    co_await c::check_truncation(found, size);
  }
  co_await open_file(file).truncate(size);
}

// Publishes the file under its name, or discards it if that fails or the file is incomplete.
Task<> finish(Filesystem& filesystem, gfs_file* file, Filesystem::Finish how) {
  Result<client::FileInfo> named = client::FileInfo{};
  if (file->missing.empty()) {
    named = co_await filesystem.finish_file(file->file, file->replaces->path, how).outcome();
  } else {
    named = fail(Error(file->missing.front().why));
  }
  if (named) co_return;
  (void)co_await filesystem.drop_file(file->file).outcome();
  co_await fail(std::move(named));
}

Task<> finish_or_close(Filesystem& filesystem, gfs_file* file) {
  if (file->replaces) co_return co_await finish(filesystem, file, file->replaces->how);
  if (file->appends) co_await file->appends->sync();
  co_await file->file->close();
}

Task<> drop(Filesystem& filesystem, gfs_file* file) {
  if (file->replaces) co_await filesystem.drop_file(file->file);
}

// Other threads may still be writing to a file that is left open.
Task<> end_left_open(Filesystem& filesystem, gfs_file* file, c::WrittenFile::Step step) {
  using Step = c::WrittenFile::Step;
  if (step == Step::sync) co_return co_await sync(file);
  const Semaphore::Held turn = co_await serialize_call(file);
  if (step == Step::drop) co_return co_await drop(filesystem, file);
  if (step == Step::create) co_return co_await finish(filesystem, file, Filesystem::Finish());
  co_await finish_or_close(filesystem, file);
  if (file->failed_write) co_await fail(Error(*file->failed_write));
}

gfs_file* tracked(gfs_file* file) {
  c::WrittenFile written{file->core, open_file(file).context().endpoint.cluster(), file->file->info().path};
  if (file->replaces) {
    written.replaced = file->replaces->replaced;
    written.replaced_content = file->replaces->content;
  }
  written.perform = [file](Filesystem& filesystem, c::WrittenFile::Step step) {
    return end_left_open(filesystem, file, step);
  };
  written.is_empty = [file] { return file->end == 0; };
  c::track(file, std::move(written));
  return file;
}

// Like open(2), it creates the missing target of a symbolic link.
Task<std::shared_ptr<client::File>> open_path(Filesystem& filesystem, std::string path, Filesystem::Open how) {
  Result<std::shared_ptr<client::File>> file = co_await filesystem.open(path, how).outcome();
  if (file || how != Filesystem::Open::create || file.error().code != Code::not_found) co_return std::move(file);
  std::string real = co_await filesystem.real_path(path, true);
  if (real == path) co_return std::move(file);
  co_return co_await filesystem.open(std::move(real), how);
}

Task<gfs_file*> open(Filesystem& filesystem, c::Core core, std::string path, int how) {
  if (how == GFS_READ || how == GFS_READ_CLOSED || how == GFS_READ_INCOMPLETE) {
    using client::Accept;
    const Accept accept = how == GFS_READ ? Accept::growing : how == GFS_READ_CLOSED ? Accept::closed : Accept::any;
    const auto checked = co_await client::CheckedFile::open(filesystem, std::move(path), accept);
    checked->stay_open();
    std::shared_ptr<client::File> file(checked, checked->file().get());  // so that it ends on the client's thread
    co_return new gfs_file{std::move(core), std::move(file), std::nullopt, checked};
  }
  if (how == GFS_APPEND) {
    gfs_file* const file = co_await open(filesystem, std::move(core), std::move(path), GFS_CREATE);
    file->appends.emplace(filesystem, file->file->info());
    co_return file;
  }
  if (how < GFS_WRITE || how > GFS_REPLACE) co_await fail(Code::invalid_argument, "{} is no way to open a file", how);
  if (how != GFS_REPLACE) {
    std::shared_ptr<client::File> file =
        co_await open_path(filesystem, std::move(path), static_cast<Filesystem::Open>(how));
    co_return tracked(new gfs_file{std::move(core), std::move(file), std::nullopt});
  }
  c::Place place = co_await c::place_of(filesystem, std::move(path));
  if (place.may_be_longer) {  // a damaged file must remain replaceable
    const Result<client::FileInfo> measured = co_await filesystem.stat(place.path).outcome();
    if (measured && measured->inode == place.replaced) place.content = c::ContentMark::of(*measured);
  }
  std::shared_ptr<client::File> file = co_await filesystem.begin_file(place.path);
  co_return tracked(new gfs_file{std::move(core), std::move(file), std::move(place)});
}

template <class Work>
int close_with(gfs_file* file, Work work) {
  return c::guarded([&]() -> int {
    if (file == nullptr) return 0;
    const Result<> here = file->core->check_use();
    if (!here) return c::note(Error(here.error()));  // in the child of a fork() it is left alone
    if (const std::optional<Result<>> at_exit = c::untrack(file)) return *at_exit ? 0 : c::note(at_exit->error());
    const int closed = c::result_of(file->core, std::move(work));
    delete file;
    return closed;
  });
}

}  // namespace

std::int64_t gfs_read(gfs_client* client, const char* path, std::uint64_t offset, void* to, std::size_t size) {
  return c::guarded([&]() -> std::int64_t {
    Result<std::string> name = c::text_of(path, "path");
    if (!name) return c::note(std::move(name).error());
    return c::number_of<std::uint64_t>(client->core, [&](Filesystem& filesystem) -> Task<std::uint64_t> {
      const std::shared_ptr<client::CheckedFile> source = co_await client::CheckedFile::open(filesystem, *name);
      const std::uint64_t done = co_await read(pieces_of(*source), offset, static_cast<char*>(to), size);
      co_await source->confirm();
      co_return done;
    });
  });
}

std::int64_t gfs_write(gfs_client* client, const char* path, std::uint64_t offset, const void* from, std::size_t size) {
  return c::guarded([&]() -> std::int64_t {
    Result<std::string> name = c::text_of(path, "path");
    if (!name) return c::note(std::move(name).error());
    return c::number_of<std::uint64_t>(client->core, [&](Filesystem& filesystem) -> Task<std::uint64_t> {
      std::shared_ptr<client::File> file = co_await open_path(filesystem, *name, Filesystem::Open::create);
      (void)co_await write(file, offset, size, c::copies_of(from));
      co_await file->close();
      co_return size;
    });
  });
}

gfs_file* gfs_file_open(gfs_client* client, const char* path, int how) {
  return c::guarded([&]() -> gfs_file* {
    Result<std::string> name = c::text_of(path, "path");
    if (!name) {
      c::note(std::move(name).error());
      return nullptr;
    }
    Result<gfs_file*> file = client->core->run<gfs_file*>(
        [&](Filesystem& filesystem) { return open(filesystem, client->core, *name, how); });
    if (file) return *file;
    c::note(std::move(file).error());
    return nullptr;
  });
}

std::int64_t gfs_file_read(gfs_file* file, std::uint64_t offset, void* to, std::size_t size) {
  return c::guarded([&]() -> std::int64_t {
    return c::number_of<std::uint64_t>(
        file->core, [&](Filesystem&) { return read_from(file, offset, static_cast<char*>(to), size); });
  });
}

std::int64_t gfs_file_write(gfs_file* file, std::uint64_t offset, const void* from, std::size_t size) {
  return c::guarded([&]() -> std::int64_t {
    const std::int64_t written = c::number_of<std::uint64_t>(
        file->core, [&](Filesystem&) { return write_to(file, offset, size, c::copies_of(from)); });
    if (written < 0) c::note_failed_write(file);
    return written;
  });
}

std::int64_t gfs_file_append(gfs_file* file, const void* from, std::size_t size) {
  return c::guarded([&]() -> std::int64_t {
    const std::int64_t offset = c::run({.on = file, .from = from, .size = size, .what = GFS_CALL_FILE_APPEND});
    if (offset < 0) c::note_failed_write(file);
    return offset;
  });
}

std::int64_t gfs_file_begin(const gfs_file* file) {
  return file->replaces ? 0 : static_cast<std::int64_t>(file->file->info().begin);
}

int gfs_file_sync(gfs_file* file) {
  return c::guarded([&]() -> int { return c::result_of(file->core, [&](Filesystem&) { return sync(file); }); });
}

std::int64_t gfs_file_size(gfs_file* file) {
  return c::guarded([&]() -> std::int64_t {
    return c::number_of<std::uint64_t>(file->core, [&](Filesystem&) { return current_size(file); });
  });
}

int gfs_file_stat(gfs_file* file, gfs_info* info) {
  c::Returned found;
  const std::int64_t code = c::run({.on = file, .what = GFS_CALL_FILE_STAT}, &found);
  if (code == 0 && info != nullptr) *info = found.entries.front().second;
  return static_cast<int>(code);
}

int gfs_file_truncate(gfs_file* file, std::uint64_t size) {
  return c::run_for_code({.on = file, .offset = size, .what = GFS_CALL_FILE_TRUNCATE});
}

int gfs_file_close(gfs_file* file) {
  return close_with(file, [file](Filesystem& filesystem) { return finish_or_close(filesystem, file); });
}

int gfs_file_drop(gfs_file* file) {
  return close_with(file, [file](Filesystem& filesystem) { return drop(filesystem, file); });
}

int gfs_file_leave(gfs_file* file) {
  return c::guarded([&]() -> int {
    if (file == nullptr) return 0;
    if (Result<> here = file->core->check_use(); !here) return c::note(std::move(here).error());
    Result<bool> waits = c::leave(file, [](gfs_file* one) { delete one; });
    return waits ? static_cast<int>(*waits) : c::note(std::move(waits).error());
  });
}

int gfs_file_store_at_exit(gfs_file* file, int stores) {
  c::store_at_exit(file, stores);
  return 0;
}

namespace {

Task<Bytes> read(ReadPiece read_piece, std::uint64_t offset, std::size_t size) {
  Bytes piece = co_await read_piece(offset, std::min(kPiece, size));
  if (piece.size() < kPiece || size == kPiece) co_return piece;
  std::string all(piece.view());
  while (piece.size() == kPiece && all.size() < size) {
    piece = co_await read_piece(offset + all.size(), std::min(kPiece, size - all.size()));
    all += piece.view();
  }
  co_return Bytes::of(std::move(all));
}

Task<c::Returned> call_client(Filesystem& filesystem, gfs_call given, c::Core core, std::string path, Bytes bytes) {
  c::Returned done;
  if (given.what == GFS_CALL_FILE_OPEN) {
    done.opened = co_await open(filesystem, std::move(core), std::move(path), given.how);
    co_return done;
  }
  if (given.what == GFS_CALL_READ) {
    const std::shared_ptr<client::CheckedFile> source = co_await client::CheckedFile::open(filesystem, path);
    done.bytes = co_await read(pieces_of(*source), given.offset, given.size);
    co_await source->confirm();
    done.value = static_cast<std::int64_t>(done.bytes.size());
    co_return done;
  }
  std::shared_ptr<client::File> file = co_await open_path(filesystem, path, Filesystem::Open::create);
  done.value = static_cast<std::int64_t>(co_await write(file, given.offset, bytes.size(), c::parts_of(bytes)));
  co_await file->close();
  co_return done;
}

Task<c::Returned> call_file(Filesystem& filesystem, gfs_call given, Bytes bytes) {
  c::Returned done;
  auto* const file = static_cast<gfs_file*>(given.on);
  const bool closes = given.what == GFS_CALL_FILE_CLOSE || given.what == GFS_CALL_FILE_DROP;
  const std::shared_ptr<void> use = closes ? nullptr : file->uses.begin();
  switch (given.what) {
    case GFS_CALL_FILE_READ: {
      const Semaphore::Held turn = co_await serialize_call(file);
      co_await wait_for_writes(file);
      done.bytes = co_await read(pieces_of(file), given.offset, given.size);
      done.value = static_cast<std::int64_t>(done.bytes.size());
      break;
    }
    case GFS_CALL_FILE_WRITE:
      done.value = static_cast<std::int64_t>(co_await write_to(file, given.offset, bytes.size(), c::parts_of(bytes)));
      break;
    case GFS_CALL_FILE_APPEND:
      done.value = static_cast<std::int64_t>(co_await append_to(file, std::move(bytes)));
      break;
    case GFS_CALL_FILE_SYNC:
      co_await sync(file);
      break;
    case GFS_CALL_FILE_SIZE:
      done.value = static_cast<std::int64_t>(co_await current_size(file));
      break;
    case GFS_CALL_FILE_STAT:
      done.entries.emplace_back("", co_await describe(file));
      break;
    case GFS_CALL_FILE_TRUNCATE:
      co_await truncate_file(filesystem, file, given.offset);
      break;
    default: {
      co_await file->uses.ended();
      if (std::optional<Result<>> at_exit = c::untrack(file)) {
        co_await std::move(*at_exit);
        break;
      }
      const std::unique_ptr<gfs_file> closed(file);
      co_await (given.what == GFS_CALL_FILE_CLOSE ? finish_or_close(filesystem, file) : drop(filesystem, file));
    }
  }
  co_return done;
}

}  // namespace

c::Call c::call_of_file(const gfs_call& given) {
  const bool by_inode = given.what >= GFS_CALL_FILE_STAT && given.what <= GFS_CALL_FILE_APPEND;
  if (!by_inode && (given.what < GFS_CALL_READ || given.what > GFS_CALL_FILE_DROP)) return {};
  const bool writes =
      given.what == GFS_CALL_WRITE || given.what == GFS_CALL_FILE_WRITE || given.what == GFS_CALL_FILE_APPEND;
  Bytes bytes = writes ? copied(given.from, given.size) : Bytes();
  if (given.what > GFS_CALL_FILE_OPEN) {
    return {static_cast<gfs_file*>(given.on)->core,
            [given, bytes](Filesystem& filesystem) { return call_file(filesystem, given, bytes); }};
  }
  Core core = static_cast<gfs_client*>(given.on)->core;
  return {core, [given, core, path = std::string(given.path == nullptr ? "" : given.path),
                 bytes](Filesystem& filesystem) { return call_client(filesystem, given, core, path, bytes); }};
}
