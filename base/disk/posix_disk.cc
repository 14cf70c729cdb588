#include "base/disk/posix_disk.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <boost/filesystem.hpp>
#include <cerrno>
#include <charconv>
#include <fstream>
#include <tuple>

#include "base/disk/disk_path.h"
#include "base/disk/posix_file.h"

namespace gfs {

namespace {

namespace fs = boost::filesystem;

std::unexpected<Error> failure(const boost::system::error_code& error, std::string_view verb, std::string_view path) {
  return errno_failure(error.value(), verb, path);
}

// O_NONBLOCK: opening a named pipe must not block a worker. It has no effect on files and directories.
Result<std::shared_ptr<const Descriptor>> open_descriptor(const std::string& path, int flags, mode_t mode = 0640) {
  int number = -1;
  do {
    number = ::open(path.c_str(), flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, mode);
  } while (number < 0 && errno == EINTR);
  if (number < 0 && errno == ELOOP) return fail(Code::io_error, "cannot open {}: it is a symbolic link", path);
  if (number < 0) return errno_failure(errno, "open", path);
  return std::make_shared<const Descriptor>(number, path);
}

Result<std::shared_ptr<const Descriptor>> open_plain_file(const std::string& path, int flags, mode_t mode = 0640) {
  Result<std::shared_ptr<const Descriptor>> opened = open_descriptor(path, flags, mode);
  if (!opened) return opened;
  struct stat status{};
  if (::fstat((*opened)->number(), &status) != 0) return errno_failure(errno, "look at", path);
  if (S_ISDIR(status.st_mode)) return errno_failure(EISDIR, "open", path);
  if (!S_ISREG(status.st_mode)) return fail(Code::io_error, "cannot open {}: it is not a plain file", path);
  return opened;
}

enum class Sizes : std::uint8_t { wanted, not_wanted };

Result<std::vector<Disk::Entry>> list_directory(const std::string& path, Sizes sizes) {
  std::vector<Disk::Entry> entries;
  const std::unique_ptr<DIR, int (*)(DIR*)> listing(::opendir(path.c_str()), &::closedir);
  if (!listing) return errno_failure(errno, "list", path);
  while (true) {
    errno = 0;
    const dirent* entry = ::readdir(listing.get());
    if (entry == nullptr && errno != 0) return errno_failure(errno, "list", path);
    if (entry == nullptr) break;
    const std::string_view name = entry->d_name;
    if (name == "." || name == "..") continue;
    const bool known = entry->d_type == DT_REG || entry->d_type == DT_DIR;
    if (sizes == Sizes::not_wanted && known) {
      entries.push_back({.name = std::string(name), .is_directory = entry->d_type == DT_DIR});
      continue;
    }
    struct stat status{};
    if (::fstatat(::dirfd(listing.get()), entry->d_name, &status, AT_SYMLINK_NOFOLLOW) != 0) {
      if (errno == ENOENT) continue;  // removed meanwhile
      return errno_failure(errno, "look at", fmt::format("{}/{}", path, name));
    }
    if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) continue;
    const bool directory = S_ISDIR(status.st_mode);
    const bool sized = !directory && sizes == Sizes::wanted;
    const std::uint64_t size = sized ? static_cast<std::uint64_t>(status.st_size) : 0;
    const std::uint64_t stored = std::min(size, static_cast<std::uint64_t>(status.st_blocks) * S_BLKSIZE);
    entries.push_back({.name = std::string(name), .is_directory = directory, .size = size, .stored = stored});
  }
  std::ranges::sort(entries, {}, &Disk::Entry::name);
  return entries;
}

class FlockLock final : public DiskLock {
 public:
  explicit FlockLock(std::shared_ptr<const Descriptor> file) : file_(std::move(file)) {}

 private:
  const std::shared_ptr<const Descriptor> file_;  // closing it releases the lock
};

// After an error, ext4 refuses writes although its mount flags allow them.
bool is_on_read_only_disk(const std::string& file) {
  const int number = ::open(file.c_str(), O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
  if (number < 0) return errno == EROFS;
  ::close(number);
  return false;
}

Result<std::unique_ptr<DiskLock>> take_lock(const std::string& path) {
  Result<std::shared_ptr<const Descriptor>> opened = open_plain_file(path, O_RDWR | O_CREAT);
  if (!opened && is_on_read_only_disk(path)) opened = open_plain_file(path, O_RDONLY);
  if (!opened) return fail(std::move(opened));
  int number = (*opened)->number();
  while (::flock(number, LOCK_EX | LOCK_NB) != 0) {
    if (errno == EINTR) continue;
    if (errno != EWOULDBLOCK) return errno_failure(errno, "lock", path);
    char text[32] = "";
    ssize_t size = ::pread(number, text, sizeof text, 0);
    long holder = 0;
    std::from_chars(text, text + std::max<ssize_t>(size, 0), holder);
    constexpr std::string_view kAdvice = "stop the other process, or connect to it with --master";
    if (holder > 0) return with_advice(kAdvice, fail(Code::in_use, "{} is held by process {}", path, holder));
    return with_advice(kAdvice, fail(Code::in_use, "{} is held by another process", path));
  }
  // For operators, and for the message above; the lock itself is in the kernel.
  std::string pid = fmt::format("{}\n", ::getpid());
  if (::ftruncate(number, 0) == 0) std::ignore = ::pwrite(number, pid.data(), pid.size(), 0);
  return std::make_unique<FlockLock>(std::move(*opened));
}

std::string read_boot_id() {
  std::ifstream file("/proc/sys/kernel/random/boot_id");
  std::string id;
  std::getline(file, id);
  return id;
}

Result<fs::path> usable_root(const std::string& root, bool create) {
  boost::system::error_code error;
  if (create) {
    fs::create_directories(root, error);
    if (error) return failure(error, "create", root);
  }
  fs::path resolved = fs::canonical(root, error);
  if (error) return failure(error, "open", root);
  bool directory = fs::is_directory(resolved, error);
  if (error) return failure(error, "open", root);
  if (!directory) return errno_failure(ENOTDIR, "open", root);
  if (::access(resolved.c_str(), R_OK | W_OK | X_OK) != 0 && errno != EROFS)
    return errno_failure(errno, "write to", root);
  return resolved;
}

bool copies_on_write(const std::string& path) {
  constexpr std::uint32_t kZfs = 0x2fc12fc1, kBcachefs = 0xca451a4e;
  struct statfs status{};
  if (::statfs(path.c_str(), &status) != 0) return false;
  const auto type = static_cast<std::uint32_t>(status.f_type);
  return type == BTRFS_SUPER_MAGIC || type == NILFS_SUPER_MAGIC || type == kZfs || type == kBcachefs;
}

}  // namespace

struct PosixDisk::Parts {
  std::shared_ptr<DiskWorkers> workers;
  std::shared_ptr<BufferPool> buffers;
  bool is_private = false, closes_on_workers = false;
};

Result<std::unique_ptr<PosixDisk>> PosixDisk::open(std::string root, Executor& executor) {
  return open(std::move(root), executor, Options());
}

Result<std::unique_ptr<PosixDisk>> PosixDisk::open(std::string root, Executor& executor, Options options) {
  if (root.empty()) return fail(Code::invalid_argument, "a disk needs a directory");
  if (options.workers == 0) return fail(Code::invalid_argument, "the disk at {} needs at least one worker", root);
  const Result<fs::path> resolved = options.may_come_later ? fs::path(root) : usable_root(root, options.create);
  if (!resolved) return fail(Error(resolved.error()));
  std::string boot_id = read_boot_id();
  if (boot_id.empty()) return fail(Code::io_error, "cannot read the boot id of the kernel");
  Result<std::shared_ptr<DiskWorkers>> workers =
      DiskWorkers::start(executor, fmt::format("the disk at {}", root), options.workers, options.queue_max);
  if (!workers) return fail(std::move(workers));
  auto parts = std::make_unique<Parts>(
      Parts{std::move(*workers), BufferPool::create(), options.is_private, options.closes_on_workers});
  return std::unique_ptr<PosixDisk>(new PosixDisk(resolved->native(), std::move(boot_id), std::move(parts)));
}

PosixDisk::PosixDisk(std::string root, std::string boot_id, std::unique_ptr<Parts> parts)
    : root_(std::move(root)), boot_id_(std::move(boot_id)), parts_(std::move(parts)) {}

PosixDisk::~PosixDisk() { parts_->workers->stop(); }

std::shared_ptr<BufferPool> PosixDisk::buffers() const { return parts_->buffers; }

std::string PosixDisk::full(const std::string& path) const {
  std::string inside = disk_path(path);
  return inside.empty() ? root_ : root_ + "/" + inside;
}

Future<std::shared_ptr<File>> PosixDisk::open(std::string path, Mode mode) {
  auto work = [path = full(path), mode, parts = *parts_]() -> Result<std::shared_ptr<File>> {
    int flags = mode == Mode::read ? O_RDONLY : mode == Mode::write ? O_RDWR | O_CREAT : O_RDWR | O_CREAT | O_EXCL;
    Result<std::shared_ptr<const Descriptor>> opened =
        open_plain_file(path, flags, parts.is_private || mode == Mode::create_private ? 0600 : 0640);
    if (!opened) return fail(std::move(opened));
    if (parts.closes_on_workers) {
      auto close = [descriptor = *opened, workers = parts.workers](File* file) mutable {
        delete file;
        (void)workers->run<void>([last = std::move(descriptor)] { return Result<>(); });
      };
      return std::shared_ptr<File>(new PosixFile(std::move(*opened), mode != Mode::read, parts.workers, parts.buffers),
                                   std::move(close));
    }
    return std::make_shared<PosixFile>(std::move(*opened), mode != Mode::read, parts.workers, parts.buffers);
  };
  return parts_->workers->run<std::shared_ptr<File>>(std::move(work));
}

Future<std::vector<Disk::Entry>> PosixDisk::list(std::string directory) {
  return parts_->workers->run<std::vector<Entry>>(
      [path = full(directory)] { return list_directory(path, Sizes::wanted); });
}

Future<std::vector<Disk::Entry>> PosixDisk::list_names(std::string directory) {
  return parts_->workers->run<std::vector<Entry>>(
      [path = full(directory)] { return list_directory(path, Sizes::not_wanted); });
}

Future<bool> PosixDisk::exists(std::string path) {
  return parts_->workers->run<bool>([path = full(path)]() -> Result<bool> {
    struct stat status{};
    if (::lstat(path.c_str(), &status) == 0) return true;
    if (errno == ENOENT || errno == ENOTDIR) return false;
    return errno_failure(errno, "look at", path);
  });
}

Future<void> PosixDisk::make_directories(std::string path) {
  // Not the root: if it is missing, the disk is not mounted or was removed.
  return parts_->workers->run<void>([root = root_, path = std::move(path)]() -> Result<> {
    fs::path at(root);
    for (const fs::path& part : fs::path(path)) {
      at /= part;
      boost::system::error_code error;
      fs::create_directory(at, error);
      if (error) return failure(error, "create", at.string());
    }
    return {};
  });
}

Future<void> PosixDisk::rename(std::string source, std::string target) {
  return parts_->workers->run<void>([source = full(source), target = full(target)]() -> Result<> {
    boost::system::error_code error;
    fs::rename(source, target, error);
    if (error) return failure(error, fmt::format("rename {} to", source), target);
    return {};
  });
}

Future<void> PosixDisk::clone(std::string source, std::string target) {
  return parts_->workers->run<void>([source = full(source), target = full(target)]() -> Result<> {
    Result<std::shared_ptr<const Descriptor>> from = open_plain_file(source, O_RDONLY);
    if (!from) return fail(std::move(from));
    Result<std::shared_ptr<const Descriptor>> to = open_plain_file(target, O_WRONLY | O_CREAT);
    if (!to) return fail(std::move(to));
    return clone_file(**from, **to);
  });
}

Future<void> PosixDisk::remove(std::string path) {
  return parts_->workers->run<void>([path = full(path)]() -> Result<> {
    boost::system::error_code error;
    bool removed = fs::remove(path, error);
    if (error) return failure(error, "remove", path);
    if (!removed) return errno_failure(ENOENT, "remove", path);
    return {};
  });
}

Future<void> PosixDisk::sync_directory(std::string path) {
  return parts_->workers->run<void>([path = full(path)]() -> Result<> {
    Result<std::shared_ptr<const Descriptor>> opened = open_descriptor(path, O_RDONLY | O_DIRECTORY);
    if (!opened) return fail(std::move(opened));
    if (::fsync((*opened)->number()) != 0) return errno_failure(errno, "sync", path);
    return {};
  });
}

Future<Disk::Space> PosixDisk::space() {
  return parts_->workers->run<Space>([root = root_]() -> Result<Space> {
    struct statvfs status{};
    if (::statvfs(root.c_str(), &status) != 0) return errno_failure(errno, "look at", root);
    Space space{.capacity = std::uint64_t{status.f_blocks} * status.f_frsize,
                .available = std::uint64_t{status.f_bavail} * status.f_frsize,
                .read_only = (status.f_flag & ST_RDONLY) != 0 || is_on_read_only_disk(root + "/LOCK"),
                .copies_on_write = copies_on_write(root)};
    // Scarce inodes count as the same share of free space, so that the same guards act before they run out.
    if (status.f_favail < status.f_files / 8)
      space.available = std::min<std::uint64_t>(space.available, space.capacity / status.f_files * status.f_favail);
    return space;
  });
}

Future<std::unique_ptr<DiskLock>> PosixDisk::lock(std::string path) {
  return parts_->workers->run<std::unique_ptr<DiskLock>>([path = full(path)] { return take_lock(path); });
}

}  // namespace gfs
