// Open files, and reads and writes by position.
#include <algorithm>
#include <atomic>
#include <cstring>
#include <limits>
#include <optional>
#include <vector>

#include "client_cli/c/calls.h"
#include "client_cli/client/io/file_map.h"
#include "client_cli/client/io/open_file.h"
#include "client_cli/client/record_format.h"

using namespace gfs;  // the C API is in the global namespace
using client::Filesystem;

struct gfs_file {
  // The range [begin, end) of a failed write, and its error.
  struct Missing {
    std::uint64_t begin = 0, end = 0;
    Error why;
  };

  const c::Core core;
  std::shared_ptr<client::File> file;      // a replacement that is shortened gets a new one
  const std::optional<c::Place> replaces;  // with GFS_REPLACE: where the file is published on close
  const client::FileMap gaps = {};         // with GFS_READ_GAPLESS: the gaps that the handle leaves out
  const bool shows_gaps = false;           // with GFS_READ, if the file may have some
  std::atomic<bool> has_read_gap = false;

  // Used on the client's thread. Only a replacement streams its writes, because it is invisible until it is complete.
  std::uint64_t end = 0;         // the end of the written data, including writes in flight
  bool streams = false;          // writes are in flight
  bool may_stream = true;        // no write has failed
  std::vector<Missing> missing;  // failed ranges that have not been rewritten yet
  Semaphore turn{1};             // serializes the calls
  c::HandleUses uses;
  std::optional<client::FileMap> shown_gaps;  // looked up after the first read that returns a zero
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

// A file, and the gaps that its offsets leave out.
struct View {
  std::shared_ptr<client::File> file;
  const client::FileMap* gaps = nullptr;

  std::uint64_t size() const { return gaps == nullptr ? file->size() : gaps->shown_size(file->size()); }
  // Reads up to the next gap. The result is empty at the end of the file.
  Task<Bytes> read_piece(std::uint64_t offset, std::size_t most) const {
    if (offset >= size()) co_return Bytes();
    const auto run = gaps == nullptr ? client::FileMap::Run{offset, most} : gaps->locate(offset);
    co_return co_await file->read(run.offset, std::min<std::uint64_t>({kPiece, most, run.size}));
  }
};

View view_of(const gfs_file* file) { return {file->file, &file->gaps}; }

std::uint64_t shown_size(const gfs_file* file) { return std::max(file->end, view_of(file).size()); }

Task<std::uint64_t> read(View view, std::uint64_t offset, char* to, std::size_t size) {
  std::size_t done = 0;
  while (done < size) {
    const Bytes piece = co_await view.read_piece(offset + done, size - done);
    if (piece.empty()) break;
    std::memcpy(to + done, piece.data(), piece.size());
    done += piece.size();
  }
  co_return done;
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

Task<std::uint64_t> write_to(gfs_file* file, std::uint64_t offset, std::size_t size, c::Part part) {
  if (!file->replaces) co_return co_await write(file->file, offset, size, std::move(part));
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

Task<client::FileMap> find_gaps(std::shared_ptr<client::File> file);

// The read has succeeded, so a failure to find the gaps is no error. The next read tries again.
Task<> note_gaps_in(gfs_file* file, std::uint64_t offset, std::string_view data) {
  if (!file->shows_gaps || file->has_read_gap || !data.contains('\0')) co_return;
  if (!file->shown_gaps) {
    Result<client::FileMap> found = co_await find_gaps(file->file).outcome();
    if (!found) co_return;
    file->shown_gaps = *std::move(found);
  }
  if (file->shown_gaps->shown_size(offset + data.size()) - file->shown_gaps->shown_size(offset) < data.size())
    file->has_read_gap = true;
}

Task<std::uint64_t> read_from(gfs_file* file, std::uint64_t offset, char* to, std::size_t size) {
  const Semaphore::Held turn = co_await serialize_call(file);
  co_await wait_for_writes(file);
  const std::uint64_t done = co_await read(view_of(file), offset, to, size);
  co_await note_gaps_in(file, offset, {to, done});
  co_return done;
}

Task<> sync(gfs_file* file) {
  const Semaphore::Held turn = co_await serialize_call(file);
  co_await file->file->sync();
}

client::OpenFile& open_file(gfs_file* file) { return static_cast<client::OpenFile&>(*file->file); }

Task<gfs_info> describe(gfs_file* file) {
  const Semaphore::Held turn = co_await serialize_call(file);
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
  return file->replaces ? truncate_replacement(filesystem, file, size) : open_file(file).truncate(size);
}

// Publishes the file under its name, or discards it if that fails or the file is incomplete.
Task<> finish(Filesystem& filesystem, gfs_file* file) {
  Result<client::FileInfo> named = client::FileInfo{};
  if (file->missing.empty()) {
    named = co_await filesystem.finish_file(file->file, file->replaces->path, file->replaces->how).outcome();
  } else {
    named = fail(Error(file->missing.front().why));
  }
  if (named) co_return;
  (void)co_await filesystem.drop_file(file->file).outcome();
  co_await fail(std::move(named));
}

Task<> finish_or_close(Filesystem& filesystem, gfs_file* file) {
  return file->replaces ? finish(filesystem, file) : file->file->close();
}

Task<> drop(Filesystem& filesystem, gfs_file* file) {
  if (file->replaces) co_await filesystem.drop_file(file->file);
}

// Like open(2), it creates the missing target of a symbolic link.
Task<std::shared_ptr<client::File>> open_path(Filesystem& filesystem, std::string path, Filesystem::Open how) {
  Result<std::shared_ptr<client::File>> file = co_await filesystem.open(path, how).outcome();
  if (file || how != Filesystem::Open::create || file.error().code != Code::not_found) co_return std::move(file);
  std::string real = co_await filesystem.real_path(path, true);
  if (real == path) co_return std::move(file);
  co_return co_await filesystem.open(std::move(real), how);
}

Task<bool> starts_with_record(std::shared_ptr<client::File> file) {
  const client::Written first = co_await file->read_written(file->info().begin);
  co_return first.bytes.size() >= client::kRecordHeader&& client::record_at(first.bytes.view()).what !=
      client::RecordFound::What::nothing;
}

// The gaps come from the layouts, which shadows serve too, unlike the requests of a mount.
Task<client::FileMap> find_gaps(std::shared_ptr<client::File> file) {
  constexpr std::uint32_t kPage = 256;  // a smaller page fails if retention has deleted its first chunk
  const client::FileInfo& info = file->info();
  if (!info.appends) co_return client::FileMap();
  client::Context& context = static_cast<client::OpenFile&>(*file).context();
  const std::uint64_t chunk_size = context.master.chunk_size();
  std::vector<std::uint64_t> gaps;
  for (std::uint64_t first = info.begin / chunk_size; first * chunk_size < file->size(); first += kPage) {
    bus::LocateForRead ask{info.inode, static_cast<std::uint32_t>(first), kPage, true};
    const bus::LocateForRead::Reply page = co_await context.master.ask(ask, "open " + info.path, context.deadline());
    for (const bus::ChunkLayout& chunk : page.layout) {
      if (chunk.sealed && !chunk.packed && chunk.length < chunk_size)
        gaps.push_back(chunk.index * chunk_size + chunk.length);
    }
  }
  if (gaps.empty()) co_return client::FileMap();
  // Framed records keep their gaps, so that each record has the same offset and chunk in a copy.
  if (co_await starts_with_record(file)) co_return client::FileMap();
  co_return client::FileMap(chunk_size, gaps, info.begin, 0);
}

// The layouts lack the gaps of deleted chunks, without which the offsets shift whenever retention runs.
Task<client::FileMap> find_gaps_after_retention(std::shared_ptr<client::File> file) {
  client::Context& context = static_cast<client::OpenFile&>(*file).context();
  const bus::MountLook ask{.inode = file->info().inode, .wants = bus::MountLook::kGaps};
  const bus::MountLook::Reply reply = co_await context.master.ask(ask, "open " + file->info().path, context.deadline());
  if ((reply.gaps.empty() && reply.expired_gaps == 0) || co_await starts_with_record(file)) co_return client::FileMap();
  co_return client::FileMap(context.master.chunk_size(), reply.gaps, reply.begin, reply.expired_gaps);
}

Task<gfs_file*> open(Filesystem& filesystem, c::Core core, std::string path, int how) {
  if (how == GFS_READ_GAPLESS || how == GFS_READ_AS_MOUNT) {
    std::shared_ptr<client::File> file = co_await filesystem.open(std::move(path), Filesystem::Open::read);
    const bool has_deleted_gaps = how == GFS_READ_AS_MOUNT && file->info().begin > 0;
    Task<client::FileMap> finding = has_deleted_gaps ? find_gaps_after_retention(file) : find_gaps(file);
    client::FileMap gaps = co_await std::move(finding);
    co_return new gfs_file{std::move(core), std::move(file), std::nullopt, std::move(gaps)};
  }
  if (how < GFS_READ || how > GFS_REPLACE) co_await fail(Code::invalid_argument, "{} is no way to open a file", how);
  if (how != GFS_REPLACE) {
    std::shared_ptr<client::File> file =
        co_await open_path(filesystem, std::move(path), static_cast<Filesystem::Open>(how));
    const bool shows_gaps = how == GFS_READ && c::shown(file->info()).may_have_gaps != 0;
    co_return new gfs_file{std::move(core), std::move(file), std::nullopt, {}, shows_gaps};
  }
  c::Place place = co_await c::place_of(filesystem, std::move(path));
  std::shared_ptr<client::File> file = co_await filesystem.begin_file(place.path);
  co_return new gfs_file{std::move(core), std::move(file), std::move(place)};
}

template <class Work>
int close_with(gfs_file* file, Work work) {
  return c::guarded([&]() -> int {
    if (file == nullptr) return 0;
    const Result<> here = file->core->check_use();
    if (!here) return c::note(Error(here.error()));  // in the child of a fork() it is left alone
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
      std::shared_ptr<client::File> file = co_await filesystem.open(*name, Filesystem::Open::read);
      View view{std::move(file)};
      co_return co_await read(std::move(view), offset, static_cast<char*>(to), size);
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
    return c::number_of<std::uint64_t>(file->core,
                                       [&](Filesystem&) { return write_to(file, offset, size, c::copies_of(from)); });
  });
}

int gfs_file_sync(gfs_file* file) {
  return c::guarded([&]() -> int { return c::result_of(file->core, [&](Filesystem&) { return sync(file); }); });
}

std::int64_t gfs_file_size(gfs_file* file) {
  return c::guarded([&]() -> std::int64_t {
    return c::number_of<std::uint64_t>(file->core,
                                       [&](Filesystem&) -> Task<std::uint64_t> { co_return shown_size(file); });
  });
}

int gfs_file_has_read_gap(const gfs_file* file) { return file != nullptr && file->has_read_gap ? 1 : 0; }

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

namespace {

Task<Bytes> read(View view, std::uint64_t offset, std::size_t size) {
  Bytes first = co_await view.read_piece(offset, size);
  if (first.size() == size || offset + first.size() >= view.size()) co_return first;
  std::string all(first.view());
  for (Bytes more = std::move(first); !more.empty() && all.size() < size;) {
    more = co_await view.read_piece(offset + all.size(), size - all.size());
    all += more.view();
  }
  co_return Bytes::of(std::move(all));
}

Task<c::Returned> call_client(Filesystem& filesystem, gfs_call given, c::Core core, std::string path, Bytes bytes) {
  c::Returned done;
  if (given.what == GFS_CALL_FILE_OPEN) {
    done.opened = co_await open(filesystem, std::move(core), std::move(path), given.how);
    co_return done;
  }
  const auto how = given.what == GFS_CALL_READ ? Filesystem::Open::read : Filesystem::Open::create;
  std::shared_ptr<client::File> file = co_await open_path(filesystem, path, how);
  if (given.what == GFS_CALL_READ) {
    View view{std::move(file)};
    done.bytes = co_await read(std::move(view), given.offset, given.size);
    done.value = static_cast<std::int64_t>(done.bytes.size());
    co_return done;
  }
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
      done.bytes = co_await read(view_of(file), given.offset, given.size);
      co_await note_gaps_in(file, given.offset, done.bytes.view());
      done.value = static_cast<std::int64_t>(done.bytes.size());
      break;
    }
    case GFS_CALL_FILE_WRITE:
      done.value = static_cast<std::int64_t>(co_await write_to(file, given.offset, bytes.size(), c::parts_of(bytes)));
      break;
    case GFS_CALL_FILE_SYNC:
      co_await sync(file);
      break;
    case GFS_CALL_FILE_SIZE:
      done.value = static_cast<std::int64_t>(shown_size(file));
      break;
    case GFS_CALL_FILE_STAT:
      done.entries.emplace_back("", co_await describe(file));
      break;
    case GFS_CALL_FILE_TRUNCATE:
      co_await truncate_file(filesystem, file, given.offset);
      break;
    default: {
      co_await file->uses.ended();
      const std::unique_ptr<gfs_file> closed(file);
      co_await (given.what == GFS_CALL_FILE_CLOSE ? finish_or_close(filesystem, file) : drop(filesystem, file));
    }
  }
  co_return done;
}

}  // namespace

c::Call c::call_of_file(const gfs_call& given) {
  const bool by_inode = given.what == GFS_CALL_FILE_STAT || given.what == GFS_CALL_FILE_TRUNCATE;
  if (!by_inode && (given.what < GFS_CALL_READ || given.what > GFS_CALL_FILE_DROP)) return {};
  const bool writes = given.what == GFS_CALL_WRITE || given.what == GFS_CALL_FILE_WRITE;
  Bytes bytes = writes ? copied(given.from, given.size) : Bytes();
  if (given.what > GFS_CALL_FILE_OPEN) {
    return {static_cast<gfs_file*>(given.on)->core,
            [given, bytes](Filesystem& filesystem) { return call_file(filesystem, given, bytes); }};
  }
  Core core = static_cast<gfs_client*>(given.on)->core;
  return {core, [given, core, path = std::string(given.path == nullptr ? "" : given.path),
                 bytes](Filesystem& filesystem) { return call_client(filesystem, given, core, path, bytes); }};
}
