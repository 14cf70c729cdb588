#include "base/disk/posix_file.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>
#include <mutex>
#include <vector>

namespace gfs {

namespace {

constexpr std::uint64_t kOffsetMax = static_cast<std::uint64_t>(std::numeric_limits<off_t>::max());
// A larger read first gets the size of the file, so that reading "all of it" allocates no more than the file has.
constexpr std::size_t kPlainRead = std::size_t{1} << 20;
constexpr std::size_t kReadMax = std::size_t{1} << 30;
constexpr std::size_t kCopyAtOnce = std::size_t{16} << 20;

Code code_of(int number) {
  switch (number) {
    case ENOSPC:
    case EDQUOT:
      return Code::no_space;
    case EROFS:
    case EACCES:
    case EPERM:
      return Code::read_only;
    case ENOENT:
      return Code::not_found;
    case EEXIST:
      return Code::already_exists;
    case ENOTEMPTY:
      return Code::not_empty;
    case ENOTDIR:
      return Code::not_a_directory;
    case EISDIR:
      return Code::is_a_directory;
    case ENAMETOOLONG:
    case EINVAL:
      return Code::invalid_argument;
    case EFBIG:
      return Code::too_large;
    case EMFILE:
    case ENFILE:
    case ENOMEM:
    case EAGAIN:
      return Code::overloaded;
    default:
      return Code::io_error;
  }
}

Result<std::uint64_t> size_of(const Descriptor& file) {
  struct stat status{};
  if (::fstat(file.number(), &status) != 0) return errno_failure(errno, "look at", file.path());
  return static_cast<std::uint64_t>(status.st_size);
}

// Reads until `size` bytes are there or the file ends. Returns their number, or the errno, negated. `unit`: a read that
// ends between two multiples of it has reached the end.
ssize_t read_fully(int number, std::uint8_t* to, std::size_t size, std::uint64_t offset, std::size_t unit = 1) {
  std::size_t done = 0;
  while (done < size) {
    ssize_t got = ::pread(number, to + done, size - done, static_cast<off_t>(offset + done));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return -errno;
    done += static_cast<std::size_t>(got);
    if (got == 0 || done % unit != 0) break;
  }
  return static_cast<ssize_t>(done);
}

// Opens the same file again, for direct I/O; the descriptor's number is negative if that is refused. Opening takes a few
// microseconds, whereas keeping it open would double the descriptors of a store.
Descriptor reopen_direct(const Descriptor& file, int access) {
  const std::string path = fmt::format("/proc/self/fd/{}", file.number());
  return {::open(path.c_str(), access | O_CLOEXEC | O_DIRECT), path};
}

// Whether the page cache lacks a part of the range; also true if a system call filter forbids mincore(). A read with
// RWF_NOWAIT would find out too, but it would start to read ahead into the cache.
bool lacks_pages(const Descriptor& file, std::uint64_t offset, std::size_t size) {
  static const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  const std::size_t length = offset % page + size;
  std::vector<unsigned char> cached((length + page - 1) / page);
  void* mapped =
      ::mmap(nullptr, length, PROT_NONE, MAP_SHARED, file.number(), static_cast<off_t>(offset / page * page));
  if (mapped == MAP_FAILED) return false;
  const bool known = ::mincore(mapped, length, cached.data()) == 0;
  ::munmap(mapped, length);
  return !known || std::ranges::any_of(cached, [](unsigned char state) { return (state & 1) == 0; });
}

// Reads what the device has. Some file systems (tmpfs) cannot do that, others (of a network) do not promise it: then
// the pages that were written back are dropped, and read again.
ssize_t read_past_cache(const Descriptor& file, std::uint8_t* to, std::size_t size, std::uint64_t offset) {
  const Descriptor direct = reopen_direct(file, O_RDONLY);
  if (direct.number() >= 0) {
    const ssize_t got = read_fully(direct.number(), to, size, offset, kDirectUnit);
    if (got != -EINVAL) return got;
  }
  (void)::posix_fadvise(file.number(), static_cast<off_t>(offset), static_cast<off_t>(size), POSIX_FADV_DONTNEED);
  return read_fully(file.number(), to, size, offset);
}

Result<> write_fully(const Descriptor& file, bool writable, std::uint64_t offset, const Bytes& bytes) {
  if (!writable) return fail(Code::read_only, "{} was opened for reading", file.path());
  if (offset > kOffsetMax || bytes.size() > kOffsetMax - offset)
    return fail(Code::too_large, "cannot write {} bytes at {} of {}", bytes.size(), offset, file.path());
  const std::shared_lock buffered(file.writing());
  std::size_t done = 0;
  while (done < bytes.size()) {
    const ssize_t put =
        ::pwrite(file.number(), bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
    if (put < 0 && errno == EINTR) continue;
    if (put < 0) return errno_failure(errno, "write", file.path());
    if (put == 0) return fail(Code::io_error, "cannot write {}: the disk accepts no more data", file.path());
    done += static_cast<std::size_t>(put);
  }
  return {};
}

// Returns how many bytes were written directly. The caller writes the rest through the page cache: everything if direct
// I/O is not possible, and the remainder after a short write.
Result<std::size_t> write_past_cache(const Descriptor& file, BufferPool& buffers, std::uint64_t offset,
                                     const std::vector<Bytes>& parts) {
  const auto unaligned = [](const Bytes& part) { return part.size() % kDirectUnit != 0; };
  if (offset > kOffsetMax || offset % kDirectUnit != 0 || std::ranges::any_of(parts, unaligned)) return 0;
  const Descriptor direct = reopen_direct(file, O_WRONLY);
  if (direct.number() < 0) return 0;
  // Received frames are not aligned in memory.
  std::vector<std::shared_ptr<std::uint8_t>> copies;
  std::vector<iovec> pieces;
  for (const Bytes& part : parts) {
    if (part.empty()) continue;
    copies.push_back(buffers.take(part.size()));
    std::memcpy(copies.back().get(), part.data(), part.size());
    pieces.push_back({copies.back().get(), part.size()});
  }
  const std::unique_lock alone(file.writing());
  const ssize_t put =
      ::pwritev(direct.number(), pieces.data(), static_cast<int>(pieces.size()), static_cast<off_t>(offset));
  if (put >= 0) return static_cast<std::size_t>(put);
  if (errno == EINVAL || errno == EOPNOTSUPP || errno == EINTR) return 0;
  return errno_failure(errno, "write", file.path());
}

// No retry after EINTR: an interrupted sync may have dropped what it failed to write.
Result<> sync_data(const Descriptor& file) {
  if (::fdatasync(file.number()) != 0) return errno_failure(errno, "sync", file.path());
  return {};
}

Result<> set_length(const Descriptor& file, off_t size) {
  while (::ftruncate(file.number(), size) != 0) {
    if (errno != EINTR) return errno_failure(errno, "truncate", file.path());
  }
  return {};
}

Result<> write_fully(const Descriptor& file, std::string_view bytes, off_t offset, std::string_view verb) {
  while (!bytes.empty()) {
    const ssize_t put = ::pwrite(file.number(), bytes.data(), bytes.size(), offset);
    if (put < 0 && errno == EINTR) continue;
    if (put < 0) return errno_failure(errno, verb, file.path());
    if (put == 0) return fail(Code::io_error, "cannot {} {}: the disk accepts no more data", verb, file.path());
    bytes.remove_prefix(static_cast<std::size_t>(put));
    offset += put;
  }
  return {};
}

struct Extent {
  off_t begin = 0, end = 0;
};

// The first data in [offset, size); it begins at `size` if there is none. Whatever is not known counts as data.
Extent next_data(const Descriptor& file, off_t offset, off_t size) {
  const off_t begin = ::lseek(file.number(), offset, SEEK_DATA);
  if (begin < 0) return {errno == ENXIO ? size : offset, size};
  const off_t end = ::lseek(file.number(), begin, SEEK_HOLE);
  return {std::min(begin, size), end > begin ? std::min(end, size) : size};
}

// The kernel copies, or else this function continues where the kernel has stopped.
Result<> copy_extent(const Descriptor& source, const Descriptor& target, Extent extent, std::string_view verb) {
  const auto next_size = [&extent](std::size_t most) {
    return std::min(most, static_cast<std::size_t>(extent.end - extent.begin));
  };
  for (off_t write_at = extent.begin; extent.begin < extent.end;) {
    const ssize_t put =
        ::copy_file_range(source.number(), &extent.begin, target.number(), &write_at, next_size(kCopyAtOnce), 0);
    if (put < 0 && errno == EINTR) continue;
    if (put < 0 && code_of(errno) == Code::no_space) return errno_failure(errno, verb, target.path());
    if (put <= 0) break;
  }
  std::vector<char> buffer(next_size(kPlainRead));
  while (extent.begin < extent.end) {
    const ssize_t got = ::pread(source.number(), buffer.data(), next_size(buffer.size()), extent.begin);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return errno_failure(errno, "read", source.path());
    if (got == 0) return fail(Code::io_error, "cannot read {}: it has become shorter", source.path());
    const std::string_view bytes(buffer.data(), static_cast<std::size_t>(got));
    if (Result<> written = write_fully(target, bytes, extent.begin, verb); !written) return written;
    extent.begin += got;
  }
  return {};
}

// If the file system cannot punch, for whatever reason, writing zeros does it or gives the error.
Result<> punch_file(const Descriptor& file, Extent range) {
  if (::fallocate(file.number(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, range.begin, range.end - range.begin) == 0)
    return {};
  const std::string zeros(kPlainRead, '\0');
  for (off_t at = range.begin; at < range.end; at += std::ssize(zeros)) {
    const std::string_view part = std::string_view(zeros).substr(0, static_cast<std::size_t>(range.end - at));
    if (Result<> written = write_fully(file, part, at, "write"); !written) return written;
  }
  return {};
}

std::vector<bool> holes_of(const Descriptor& file, off_t size, off_t unit) {
  const auto units_to = [unit](off_t offset) { return (offset + unit - 1) / unit; };
  std::vector<bool> holes(static_cast<std::size_t>(units_to(size)), true);
  for (off_t at = 0; at < size;) {
    const Extent data = next_data(file, at, size);
    if (data.begin == size) break;
    std::fill(holes.begin() + data.begin / unit, holes.begin() + units_to(data.end), false);
    at = units_to(data.end) * unit;
  }
  return holes;
}

}  // namespace

std::unexpected<Error> errno_failure(int number, std::string_view verb, std::string_view path) {
  char text[128] = "";
  const char* why = ::strerror_r(number, text, sizeof text);
  return fail(code_of(number), "cannot {} {}: {}", verb, path, why);
}

// Shares blocks if the file system can, and otherwise copies all but the holes.
Result<> clone_file(const Descriptor& source, const Descriptor& target) {
  struct stat from{};
  struct stat to{};
  if (::fstat(source.number(), &from) != 0) return errno_failure(errno, "look at", source.path());
  if (::fstat(target.number(), &to) != 0) return errno_failure(errno, "look at", target.path());
  const std::string verb = fmt::format("clone {} to", source.path());
  if (from.st_dev == to.st_dev && from.st_ino == to.st_ino) return errno_failure(EINVAL, verb, target.path());
  if (Result<> emptied = set_length(target, 0); !emptied) return emptied;
  if (::ioctl(target.number(), FICLONE, source.number()) == 0) return {};
  for (off_t at = 0; at < from.st_size;) {
    const Extent data = next_data(source, at, from.st_size);
    if (Result<> copied = copy_extent(source, target, data, verb); !copied) return copied;
    at = data.end;
  }
  return set_length(target, from.st_size);
}

// Copies bytes in the page cache directly: passing the read to a worker and back costs more than the copy. The kernel
// does not wait for the disk here, so the loop does not block.
std::optional<Bytes> PosixFile::read_cached(std::uint64_t offset, std::size_t size) const {
  if (offset > kOffsetMax || size == 0 || size > kPlainRead || workers_->stopping()) return std::nullopt;
  std::shared_ptr<std::uint8_t> buffer = buffers_->take(size);
  iovec into{buffer.get(), size};
  ssize_t got = ::preadv2(descriptor_->number(), &into, 1, static_cast<off_t>(offset), RWF_NOWAIT);
  if (got < 0 || static_cast<std::size_t>(got) != size) return std::nullopt;
  const std::uint8_t* data = buffer.get();
  return Bytes(std::move(buffer), data, size);
}

Future<Bytes> PosixFile::read(std::uint64_t offset, std::size_t size) {
  if (std::optional<Bytes> cached = read_cached(offset, size)) {
    Promise<Bytes> promise;
    promise.set(std::move(*cached));
    return promise.future();
  }
  return workers_->run<Bytes>([file = descriptor_, buffers = buffers_, offset, size]() mutable -> Result<Bytes> {
    if (offset > kOffsetMax || size == 0) return Bytes();
    if (size > kPlainRead) {
      Result<std::uint64_t> there = size_of(*file);
      if (!there) return fail(std::move(there));
      size = static_cast<std::size_t>(std::min<std::uint64_t>(size, *there > offset ? *there - offset : 0));
      if (size > kReadMax) return fail(Code::too_large, "cannot read {} bytes of {} at once", size, file->path());
      if (size == 0) return Bytes();
    }
    std::shared_ptr<std::uint8_t> buffer = buffers->take(size);
    const ssize_t done = read_fully(file->number(), buffer.get(), size, offset);
    if (done < 0) return errno_failure(static_cast<int>(-done), "read", file->path());
    const std::uint8_t* data = buffer.get();
    return Bytes(std::move(buffer), data, static_cast<std::size_t>(done));
  });
}

Future<Bytes> PosixFile::read_stored(std::uint64_t offset, std::size_t size) {
  return workers_->run<Bytes>([file = descriptor_, buffers = buffers_, offset, size]() -> Result<Bytes> {
    Result<std::uint64_t> there = size_of(*file);
    if (!there) return fail(std::move(there));
    if (offset >= *there || size == 0) return Bytes();
    const std::size_t wanted = std::min<std::uint64_t>(size, *there - offset);
    if (wanted > kReadMax) return fail(Code::too_large, "cannot read {} bytes of {} at once", wanted, file->path());
    const std::size_t before = offset % kDirectUnit;
    const std::size_t whole = (before + wanted + kDirectUnit - 1) / kDirectUnit * kDirectUnit;
    std::shared_ptr<std::uint8_t> buffer = buffers->take(whole);  // begins at a page
    const ssize_t done = read_past_cache(*file, buffer.get(), whole, offset - before);
    if (done < 0) return errno_failure(static_cast<int>(-done), "read", file->path());
    const std::size_t got = static_cast<std::size_t>(done) - std::min(before, static_cast<std::size_t>(done));
    const std::uint8_t* data = buffer.get() + before;
    return Bytes(std::move(buffer), data, std::min(got, wanted));
  });
}

Future<Bytes> PosixFile::read_direct(std::uint64_t offset, std::size_t size) {
  const bool uncached = offset <= kOffsetMax && size <= kReadMax && lacks_pages(*descriptor_, offset, size);
  return uncached ? read_stored(offset, size) : read(offset, size);
}

Future<void> PosixFile::write(std::uint64_t offset, Bytes bytes) {
  return workers_->run<void>([file = descriptor_, writable = writable_, offset, bytes = std::move(bytes)] {
    return write_fully(*file, writable, offset, bytes);
  });
}

Future<void> PosixFile::write_direct(std::uint64_t offset, std::vector<Bytes> parts) {
  auto work = [file = descriptor_, buffers = buffers_, writable = writable_, offset,
               parts = std::move(parts)]() -> Result<> {
    const Result<std::size_t> direct = writable ? write_past_cache(*file, *buffers, offset, parts) : 0;
    if (!direct) return fail(direct.error());
    std::size_t begin = 0;
    for (const Bytes& part : parts) {
      const std::size_t written = std::clamp(*direct, begin, begin + part.size()) - begin;
      Result<> rest = write_fully(*file, writable, offset + begin + written, part.slice(written));
      if (!rest) return rest;
      begin += part.size();
    }
    return {};
  };
  return workers_->run<void>(std::move(work));
}

Future<void> PosixFile::sync() {
  return workers_->run<void>([file = descriptor_] { return sync_data(*file); });
}

Task<> PosixFile::write_durably(std::uint64_t offset, Bytes bytes) {
  co_await workers_->run<void>([file = descriptor_, writable = writable_, offset, bytes = std::move(bytes)] {
    Result<> done = write_fully(*file, writable, offset, bytes);
    if (!done) return done;
    done = sync_data(*file);
    if (!done) done.error().code = Code::io_error;
    return done;
  });
}

// For small writes, the way to a worker and back costs more than the writes.
Task<File::StepsDone> PosixFile::run(std::vector<Step> steps) {
  std::vector<std::function<Result<>()>> calls;
  for (const Step& step : steps) {
    const auto* file = dynamic_cast<const PosixFile*>(step.file.get());
    if (file == nullptr) co_return co_await File::run(std::move(steps));
    calls.emplace_back(
        [to = file->descriptor_, writable = file->writable_, is_sync = step.is_sync, at = step.offset,
         bytes = step.bytes] { return is_sync ? sync_data(*to) : write_fully(*to, writable, at, bytes); });
  }
  auto all = [calls = std::move(calls)]() -> Result<StepsDone> {
    for (std::size_t count = 0; count < calls.size(); ++count) {
      if (Result<> done = calls[count](); !done) return StepsDone{count, std::move(done).error()};
    }
    return StepsDone{calls.size()};
  };
  co_return co_await workers_->run<StepsDone>(std::move(all));
}

// If the file system cannot, for whatever reason, writing does it or gives the error.
Task<> PosixFile::allocate(std::uint64_t size) {
  auto work = [file = descriptor_, size] { return ::fallocate(file->number(), 0, 0, static_cast<off_t>(size)) == 0; };
  const bool allocated = co_await workers_->run<bool>(std::move(work));
  if (!allocated) co_await File::allocate(size);
}

Future<void> PosixFile::punch(std::uint64_t offset, std::uint64_t size) {
  return workers_->run<void>([file = descriptor_, writable = writable_, offset, size]() -> Result<> {
    if (!writable) return fail(Code::read_only, "{} was opened for reading", file->path());
    return punch_file(*file, {static_cast<off_t>(offset), static_cast<off_t>(offset + size)});
  });
}

Future<std::vector<bool>> PosixFile::holes(std::uint64_t unit) {
  return workers_->run<std::vector<bool>>([file = descriptor_, unit]() -> Result<std::vector<bool>> {
    Result<std::uint64_t> size = size_of(*file);
    if (!size) return fail(std::move(size));
    return holes_of(*file, static_cast<off_t>(*size), static_cast<off_t>(unit));
  });
}

Future<void> PosixFile::truncate(std::uint64_t size) {
  return workers_->run<void>([file = descriptor_, writable = writable_, size]() -> Result<> {
    if (!writable) return fail(Code::read_only, "{} was opened for reading", file->path());
    if (size > kOffsetMax) return fail(Code::too_large, "cannot set the length of {} to {}", file->path(), size);
    return set_length(*file, static_cast<off_t>(size));
  });
}

Future<std::uint64_t> PosixFile::size() {
  return workers_->run<std::uint64_t>([file = descriptor_] { return size_of(*file); });
}

// Commits no journal of the file system and flushes no device: all other syncs would wait for that.
Future<void> PosixFile::write_back() {
  return workers_->run<void>([file = descriptor_]() -> Result<> {
    if (::sync_file_range(file->number(), 0, 0, SYNC_FILE_RANGE_WRITE) != 0 && errno != EINTR && errno != ENOSYS)
      return errno_failure(errno, "write back", file->path());
    return {};
  });
}

}  // namespace gfs
