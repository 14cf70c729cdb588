#include "client_cli/transfer/local/local_files.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <set>

#include "client_cli/transfer/local/local_attributes.h"
#include "client_cli/transfer/paths.h"

namespace gfs::transfer {

using bus::Attributes;

namespace {

// Up to this many files are synced individually. For more, the whole file system is synced.
constexpr std::size_t kOneByOne = 8;
// Smaller downloads stay in the page cache, because the next command often reads them.
constexpr std::uint64_t kDirectFrom = std::uint64_t{64} << 20;

std::unexpected<Error> failed(const std::string& path, int number) { return fail(local_error(path, number)); }

// Syncs open files and directories to disk.
class FileSyncer {
 public:
  explicit FileSyncer(std::size_t count) : one_by_one_(count <= kOneByOne) {}

  // Returns 0 or the errno.
  int operator()(int descriptor) {
    int result = 0;
    if (one_by_one_ || !syncs_as_a_whole(descriptor)) {
      result = ::fsync(descriptor);
    } else {
      struct stat found{};
      if (::fstat(descriptor, &found) != 0) return errno;
      if (file_systems_.insert(found.st_dev).second) result = ::syncfs(descriptor);
    }
    // Some file systems do not support syncing a directory.
    return result == 0 || errno == EINVAL ? 0 : errno;
  }

 private:
  const bool one_by_one_;
  std::set<dev_t> file_systems_;  // already synced as a whole
};

// The files of /proc claim to be empty, and those of /sys to have one page.
bool has_nominal_size(int descriptor, const struct stat& file) {
  struct statfs where{};
  return file.st_size == 0 || (::fstatfs(descriptor, &where) == 0 && where.f_type == SYSFS_MAGIC);
}

// Creates an unnamed file in this directory. Returns -1 if that is not possible.
int open_nameless(const std::string& directory, mode_t mode) {
  static const bool can_be_named = ::access("/proc/self/fd", X_OK) == 0;  // appear() needs it
  return can_be_named ? ::open(directory.c_str(), O_WRONLY | O_TMPFILE | O_CLOEXEC, mode) : -1;
}

int link_unnamed(int descriptor, const std::string& path) {
  const std::string open_file = fmt::format("/proc/self/fd/{}", descriptor);
  return ::linkat(AT_FDCWD, open_file.c_str(), AT_FDCWD, path.c_str(), AT_SYMLINK_FOLLOW);
}

// Returns whether a failed call can be repeated, and then sets errno to EINTR. An inherited pipe may be non-blocking.
bool await_retry(int descriptor, short events) {
  if (pollfd ready{descriptor, events, 0}; errno == EAGAIN && ::poll(&ready, 1, -1) >= 0) errno = EINTR;
  return errno == EINTR;
}

}  // namespace

bool syncs_as_a_whole(int descriptor) {
  constexpr std::array<std::uint32_t, 5> kServed{FUSE_SUPER_MAGIC, NFS_SUPER_MAGIC, CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC,
                                                 V9FS_MAGIC};
  struct statfs found{};
  return ::fstatfs(descriptor, &found) == 0 &&
         std::ranges::count(kServed, static_cast<std::uint32_t>(found.f_type)) == 0;
}

Result<NewLocalFile> NewLocalFile::begin(std::string path, Onto onto, const Attributes& attributes) {
  Attributes wanted = attributes;
  struct stat found{};
  bool there = ::lstat(path.c_str(), &found) == 0;
  const bool link_gives_way = there && S_ISLNK(found.st_mode) && !onto.through_link;
  if (link_gives_way && !onto.replace) return failed(path, EEXIST);
  if (link_gives_way) there = false;
  if (there && S_ISLNK(found.st_mode)) {
    char real[PATH_MAX];
    if (::realpath(path.c_str(), real) == nullptr) return failed(path, errno);
    path = real;
    there = ::lstat(path.c_str(), &found) == 0;
  }
  if (there) {
    if (S_ISDIR(found.st_mode)) return failed(path, EISDIR);
    if (!S_ISREG(found.st_mode)) return fail(Code::refused, "{} is not a plain file: it stays as it is", path);
    if (!onto.replace) return failed(path, EEXIST);
    const Attributes old = attributes_of(found);
    if (wanted.mode == Attributes::kKeep) wanted.mode = old.mode;
    if (wanted.uid == Attributes::kKeep) wanted.uid = old.uid;
    if (wanted.gid == Attributes::kKeep) wanted.gid = old.gid;
  }
  // Keep the file private until its final mode is set.
  const mode_t mode = wanted.mode == Attributes::kKeep ? 0666 : 0600;
  std::string temporary;
  int descriptor = open_nameless(parent_of(path), mode);
  if (descriptor < 0) {
    temporary = temporary_beside(path);
    descriptor = ::open(temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  }
  if (descriptor < 0) return failed(path, errno);
  if (there && ::fchown(descriptor, static_cast<uid_t>(-1), found.st_gid) != 0) {
    // Not an error: the file keeps this user's group.
  }
  NewLocalFile target;
  target.file_ = std::make_unique<Unnamed>(descriptor, std::move(path));
  target.file_->temporary = std::move(temporary);
  target.replace_ = onto.replace;
  target.attributes_ = wanted;
  return target;
}

NewLocalFile::Unnamed::~Unnamed() {
  if (!temporary.empty()) ::unlink(temporary.c_str());
}

void NewLocalFile::expect(std::uint64_t size) {
  if (size >= kDirectFrom) direct_ = DirectWriter::open(descriptor());
}

Result<> NewLocalFile::write(std::string_view bytes) {
  return from_errno(path(), direct_ ? direct_->write(bytes) : write_fully(descriptor(), bytes));
}

Result<> NewLocalFile::skip(std::uint64_t size) {
  if (int number = direct_ ? std::exchange(direct_, {})->finish() : 0; number != 0) return failed(path(), number);
  const off_t end = ::lseek(descriptor(), static_cast<off_t>(size), SEEK_END);
  return checked(path(), end < 0 ? -1 : ::ftruncate(descriptor(), end));
}

Result<> NewLocalFile::end() {
  const int number = direct_ ? std::exchange(direct_, {})->finish() : 0;
  return from_errno(path(), number != 0 ? number : set_attributes(descriptor(), attributes_));
}

Result<> NewLocalFile::appear() {
  std::string& temporary = file_->temporary;
  if (temporary.empty()) {
    if (link_unnamed(descriptor(), path()) == 0) return {};
    if (errno != EEXIST || !replace_) return failed(path(), errno);
    std::string hidden = temporary_beside(path());
    if (link_unnamed(descriptor(), hidden) != 0) return failed(path(), errno);
    temporary = std::move(hidden);
  }
  const int result = replace_ ? ::rename(temporary.c_str(), path().c_str()) : rename_to_new(temporary, path());
  if (result == 0) temporary.clear();
  return checked(path(), result);
}

std::vector<std::pair<std::string, Error>> LocalArrivals::appear() {
  std::vector<std::pair<std::string, Error>> errors;
  FileSyncer sync_one(targets_.size());
  int number = 0;
  for (const NewLocalFile& target : targets_) {
    if (number == 0) number = sync_one(target.descriptor());
  }
  for (NewLocalFile& target : targets_) {
    Result<> done = number == 0 ? target.appear() : failed(target.path(), number);
    // mergerfs cannot sync a directory, so only this makes the new name durable there.
    if (done && !syncs_as_a_whole(target.descriptor()) && sync_one(target.descriptor()) != 0)
      done = failed(target.path(), errno);
    if (!done) errors.emplace_back(target.path(), std::move(done).error());
  }
  targets_.clear();
  return errors;
}

int rename_to_new(const std::string& from, const std::string& to) {
  const int result = ::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE);
  if (result == 0 || errno != EINVAL) return result;
  // This file system does not support RENAME_NOREPLACE.
  struct stat found{};
  if (::lstat(to.c_str(), &found) != 0) return ::rename(from.c_str(), to.c_str());
  errno = EEXIST;
  return -1;
}

Result<> force_directories(const std::vector<std::string>& directories) {
  FileSyncer sync_one(directories.size());
  for (const std::string& path : directories) {
    const Descriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC), path);
    if (directory.number() < 0) continue;  // deleted since, or its mode denies this user access
    if (const int number = sync_one(directory.number()); number != 0) return failed(path, number);
  }
  return {};
}

int write_fully(int descriptor, std::string_view bytes, const Stop& stop) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(descriptor, bytes.data(), bytes.size());
    if (written < 0 && await_retry(descriptor, POLLOUT) && !(stop && stop())) continue;
    if (written < 0) return errno;
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return 0;
}

Result<LocalSource> LocalSource::open(const std::string& path, bool follow_links) {
  // Without O_NONBLOCK, opening a FIFO could block forever.
  int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | (follow_links ? 0 : O_NOFOLLOW));
  if (descriptor < 0) return failed(path, errno);
  LocalSource source(descriptor, path, {});
  source.owned_ = std::make_unique<Descriptor>(descriptor, path);
  if (::fstat(descriptor, &source.opened_) != 0) return failed(path, errno);
  if (S_ISDIR(source.opened_.st_mode)) return failed(path, EISDIR);
  if (!S_ISREG(source.opened_.st_mode))
    return fail(Code::invalid_argument, "{} is not a plain file (use - to read from a pipe)", path);
  return source;
}

LocalSource LocalSource::borrowed(int descriptor, std::string name, Stop stop) {
  return {descriptor, std::move(name), std::move(stop)};
}

Result<std::string> LocalSource::read() {
  if (!owned_) return read(kPiece, true);
  if (have_ < data_end_) return read(std::min<std::uint64_t>(kPiece, data_end_ - have_), true);
  // A small file needs no large buffer. There may be more than its size says, as in /proc.
  const auto size = static_cast<std::uint64_t>(opened_.st_size);
  return read(size < have_ ? kPiece : std::clamp<std::uint64_t>(size - have_ + 1, 4096, kPiece), true);
}

std::uint64_t LocalSource::skip_hole() {
  const auto at = static_cast<off_t>(have_);
  if (opened_.st_blocks * S_BLKSIZE >= opened_.st_size || have_ < data_end_ || at >= opened_.st_size) return 0;
  off_t data = ::lseek(descriptor_, at, SEEK_DATA);
  if (data < 0) data = errno == ENXIO ? std::max(at, ::lseek(descriptor_, 0, SEEK_END)) : at;
  data_end_ = static_cast<std::uint64_t>(std::max(data, ::lseek(descriptor_, data, SEEK_HOLE)));
  ::lseek(descriptor_, data, SEEK_SET);
  have_ = static_cast<std::uint64_t>(data);
  return static_cast<std::uint64_t>(data - at);
}

Result<std::string> LocalSource::read_some() { return read(64 << 10, false); }

Attributes LocalSource::attributes() const { return attributes_of(opened_); }

bool LocalSource::changed() const {
  struct stat now{};
  if (::fstat(descriptor_, &now) != 0) return true;
  const bool same_time = now.st_mtim.tv_sec == opened_.st_mtim.tv_sec && now.st_mtim.tv_nsec == opened_.st_mtim.tv_nsec;
  const bool whole = have_ == static_cast<std::uint64_t>(now.st_size) || has_nominal_size(descriptor_, now);
  return !same_time || now.st_size != opened_.st_size || !whole;
}

Result<std::string> LocalSource::read(std::size_t size, bool all) {
  std::string piece;
  piece.resize_and_overwrite(size, [size](char*, std::size_t) { return size; });  // not cleared: it is cut below
  std::size_t have = 0;
  while (have < size) {
    ssize_t got = ::read(descriptor_, piece.data() + have, size - have);
    if (got < 0 && await_retry(descriptor_, POLLIN)) {
      if (stop_ && stop_()) return fail(Code::cancelled, "interrupted");
      continue;
    }
    if (got < 0) return failed(name_, errno);
    have += static_cast<std::size_t>(got);
    if (got == 0 || !all) break;
  }
  piece.resize(have);
  have_ += have;
  return piece;
}

}  // namespace gfs::transfer
