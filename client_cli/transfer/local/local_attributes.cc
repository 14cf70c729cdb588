#include "client_cli/transfer/local/local_attributes.h"

#include <fcntl.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>

namespace gfs::transfer {

using bus::Attributes;

namespace {

bool may_set_owners() {
  static const bool root = ::geteuid() == 0;
  return root;
}

constexpr std::int64_t kSetIds = S_ISUID | S_ISGID;

// Ignores errors which mean that the file system has no owners or modes, or that even root may not set them.
int errno_unless_unsupported(int result) {
  const bool impossible = errno == EPERM || errno == EINVAL || errno == ENOTSUP || errno == ENOSYS;
  return result == 0 || impossible ? 0 : errno;
}

template <class Chown, class Chmod, class SetTimes>
int set(const Attributes& wanted, Chown chown, Chmod chmod, SetTimes set_times) {
  std::int64_t mode = wanted.mode;
  if (wanted.uid != Attributes::kKeep || wanted.gid != Attributes::kKeep) {
    // kKeep is -1, which chown() also treats as "unchanged".
    const int result = chown(static_cast<uid_t>(wanted.uid), static_cast<gid_t>(wanted.gid));
    if (int number = errno_unless_unsupported(result); number != 0) return number;
    if (result != 0 && mode != Attributes::kKeep) mode &= ~kSetIds;
  }
  // After the owner, because a change of the owner clears the set-id bits.
  if (mode != Attributes::kKeep) {
    int result = chmod(static_cast<mode_t>(mode));
    // A sandbox may forbid the set-id bits, which must not cost the permissions.
    if (result != 0 && errno == EPERM && (mode & kSetIds) != 0) result = chmod(static_cast<mode_t>(mode & ~kSetIds));
    if (int number = errno_unless_unsupported(result); number != 0) return number;
  }
  if (wanted.mtime_ms == Attributes::kKeepTime) return 0;
  timespec times[2]{};
  times[0].tv_nsec = UTIME_NOW;  // exfat-fuse ignores the call without an atime
  times[1].tv_sec = std::chrono::floor<std::chrono::seconds>(std::chrono::milliseconds(wanted.mtime_ms)).count();
  times[1].tv_nsec = (wanted.mtime_ms - times[1].tv_sec * 1000) * 1'000'000 + wanted.mtime_ns;
  return errno_unless_unsupported(set_times(times));
}

}  // namespace

Attributes attributes_of(const struct stat& found) {
  Attributes attributes;
  if (!S_ISLNK(found.st_mode)) attributes.mode = found.st_mode & Attributes::kModeMax;
  if (may_set_owners()) {
    attributes.uid = found.st_uid;
    attributes.gid = found.st_gid;
  }
  const std::int64_t in_ms = found.st_mtim.tv_nsec / 1'000'000;
  attributes.mtime_ms = static_cast<std::int64_t>(found.st_mtim.tv_sec) * 1000 + in_ms;
  attributes.mtime_ns = static_cast<std::uint32_t>(found.st_mtim.tv_nsec % 1'000'000);
  return attributes;
}

Attributes attributes_of(const bus::FileInfo& info) {
  return {info.mode, info.uid, info.gid, info.mtime_ms, info.mtime_ns};
}

Attributes attributes_here(Attributes attributes, bus::FileType type) {
  if (!may_set_owners()) attributes.uid = attributes.gid = Attributes::kKeep;
  // Otherwise, any writer to the cluster could create a setuid-root program here. On a directory, the bit is harmless.
  const bool program = type == bus::FileType::file && attributes.mode != Attributes::kKeep;
  if (program) attributes.mode &= ~kSetIds;
  return attributes;
}

std::int64_t stored_order(const std::string& path) {
  std::array<char, 24> text{};
  (void)::getxattr(path.c_str(), kStoredOrderKey.c_str(), text.data(), text.size() - 1);
  return std::strtoll(text.data(), nullptr, 10);
}

int set_attributes(int descriptor, const Attributes& attributes) {
  return set(
      attributes, [&](uid_t user, gid_t group) { return ::fchown(descriptor, user, group); },
      [&](mode_t mode) { return ::fchmod(descriptor, mode); },
      [&](const timespec* times) { return ::futimens(descriptor, times); });
}

int set_attributes(const std::string& path, bool is_link, const Attributes& attributes) {
  return set(
      attributes, [&](uid_t user, gid_t group) { return ::lchown(path.c_str(), user, group); },
      [&](mode_t mode) { return is_link ? 0 : ::chmod(path.c_str(), mode); },
      [&](const timespec* times) { return ::utimensat(AT_FDCWD, path.c_str(), times, AT_SYMLINK_NOFOLLOW); });
}

}  // namespace gfs::transfer
