#include "client_cli/embedded/socket_directory.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <vector>

#include "base/encoding/hash64.h"
#include "base/log.h"

namespace gfs::embedded {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t kDirectoryPathMax = 75;  // a socket's path has at most 107 bytes, including its name
constexpr mode_t kOpenToAll = 0666;

std::vector<fs::path> entries_of(const std::string& directory, fs::file_type type) {
  std::vector<fs::path> found;
  std::error_code error, gone;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (at->symlink_status(gone).type() == type) found.push_back(at->path());
  }
  return found;
}

bool has_acl(const std::string& path) { return ::getxattr(path.c_str(), "system.posix_acl_access", nullptr, 0) > 0; }

// Only the owner and root can change the directory, so the result is checked instead of each call.
Result<> restrict_to_writers(const Descriptor& sockets, const std::string& cluster) {
  struct stat outer{}, inner{};
  if (::stat(cluster.c_str(), &outer) != 0) return errno_failure(errno, "open", cluster);
  const uid_t owner = ::geteuid() == 0 ? outer.st_uid : static_cast<uid_t>(-1);
  [[maybe_unused]] const int changed = ::fchown(sockets.number(), owner, outer.st_gid);
  if (::fstat(sockets.number(), &inner) != 0) return errno_failure(errno, "open", sockets.path());
  mode_t mode = S_IRWXU;
  // With an ACL, the mode does not show who may write.
  if ((outer.st_mode & S_IWGRP) != 0 && !has_acl(cluster) && !has_acl(sockets.path())) {
    if (inner.st_gid == outer.st_gid) mode |= S_IRWXG;
    if ((outer.st_mode & S_IWOTH) != 0) mode |= S_IRWXG | S_IRWXO;
  }
  ::fchmod(sockets.number(), mode);
  if (::fstat(sockets.number(), &inner) != 0 || (inner.st_mode & ACCESSPERMS & ~mode) != 0)
    return fail(Code::not_allowed, "cannot restrict the mode of {} to {:o}", sockets.path(), mode);
  return {};
}

Result<> check_socket_support(const Descriptor& sockets) {
  if (::mknodat(sockets.number(), "probe", S_IFSOCK, 0) != 0 && errno != EEXIST)
    return errno_failure(errno, "create a socket in", sockets.path());
  ::unlinkat(sockets.number(), "probe", 0);
  return {};
}

// The name depends only on the user and the target, so the cluster keeps its address when its host changes. Other users
// can follow the link, and the target's mode still applies to them.
Result<std::string> short_link_to(const std::string& target) {
  const std::string links = fmt::format("/tmp/gfs-{}", ::geteuid());
  if (::mkdir(links.c_str(), 0700) != 0 && errno != EEXIST) return errno_failure(errno, "create", links);
  struct stat status{};
  if (::lstat(links.c_str(), &status) != 0 || !S_ISDIR(status.st_mode) || status.st_uid != ::geteuid() ||
      ::chmod(links.c_str(), 0711) != 0)
    return fail(Code::not_allowed, "{} is not a directory of this user", links);
  std::error_code error;
  for (const fs::path& old : entries_of(links, fs::file_type::symlink)) {
    if (!fs::exists(old, error) && !error) fs::remove(old, error);
  }
  std::string link = fmt::format("{}/{:016x}", links, hash64(target.data(), target.size()));
  if (::symlink(target.c_str(), link.c_str()) != 0 && errno != EEXIST) return errno_failure(errno, "create", link);
  if (fs::read_symlink(link, error) != target) return fail(Code::conflict, "{} is not a link to {}", link, target);
  return link;
}

}  // namespace

Result<SocketDirectory> SocketDirectory::open(const std::string& cluster) {
  std::error_code error;
  fs::create_directories(cluster, error);
  const std::string path = fs::canonical(cluster, error) / "sockets";
  if (error) return errno_failure(error.value(), "open", cluster);
  if (::access(cluster.c_str(), W_OK) != 0) return errno_failure(errno, "write to", cluster);
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return errno_failure(errno, "create", path);
  const int number = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (number < 0) return errno_failure(errno, "open", path);
  SocketDirectory sockets;
  sockets.directory_ = std::make_unique<Descriptor>(number, path);
  Result<> ready = check_socket_support(*sockets.directory_);
  if (ready) ready = restrict_to_writers(*sockets.directory_, cluster);
  if (!ready) return fail(std::move(ready));
  // Commas separate addresses, and white space separates the fields of `status`.
  const bool usable = path.size() <= kDirectoryPathMax && path.find_first_of(", \t\n") == std::string::npos;
  Result<std::string> chosen = usable ? path : short_link_to(path);
  if (!chosen) return fail(std::move(chosen));
  sockets.path_ = std::move(*chosen);
  return sockets;
}

bool SocketDirectory::was_removed() const {
  struct stat opened{}, named{};
  return ::fstat(descriptor(), &opened) != 0 || ::stat(directory_->path().c_str(), &named) != 0 ||
         opened.st_ino != named.st_ino || opened.st_dev != named.st_dev;
}

Result<std::unique_ptr<Descriptor>> SocketDirectory::open_lock(const char* name) const {
  const std::string path = directory_->path() + "/" + name;
  constexpr int kFlags = O_RDWR | O_NOFOLLOW | O_CLOEXEC;
  int number = ::openat(descriptor(), name, kFlags | O_CREAT | O_EXCL, kOpenToAll);
  if (number >= 0) {
    ::fchmod(number, kOpenToAll);
  } else if (errno == EEXIST) {
    number = ::openat(descriptor(), name, kFlags);
  }
  if (number < 0) return errno_failure(errno, "open", path);
  return std::make_unique<Descriptor>(number, path);
}

void SocketDirectory::remove_sockets() const {
  for (const fs::path& socket : entries_of(path_, fs::file_type::socket))
    ::unlinkat(descriptor(), socket.filename().c_str(), 0);
}

void SocketDirectory::allow_connections() const {
  for (const fs::path& socket : entries_of(path_, fs::file_type::socket)) {
    if (::fchmodat(descriptor(), socket.filename().c_str(), kOpenToAll, AT_SYMLINK_NOFOLLOW) != 0)
      log::warn("socket_not_shared", {{"path", socket.string()}});
  }
}

}  // namespace gfs::embedded
