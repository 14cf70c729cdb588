#include "client_cli/mount/fuse/mountpoint.h"

#include <spawn.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <fstream>

namespace gfs::mount::fuse {

namespace {

constexpr unsigned kProbeSeconds = 3;

int status_of_child(pid_t child) {
  int status = 0;
  return child > 0 && ::waitpid(child, &status, 0) == child ? status : -1;
}

// A mount always answers statfs() at once, unless its process is stopped. A child asks, so that this process cannot hang.
Result<> check_dead(const std::string& path) {
  const pid_t child = ::fork();
  if (child == 0) {
    ::signal(SIGALRM, SIG_DFL);
    ::alarm(kProbeSeconds);
    struct statfs space{};
    ::_exit(::statfs(path.c_str(), &space) != 0 && (errno == ENOTCONN || errno == ECONNABORTED) ? 0 : 1);
  }
  const int status = status_of_child(child);
  if (status == 0) return {};
  if (WIFEXITED(status)) return fail(Code::already_exists, "gfs is already mounted on {}", path);
  return fail(Code::already_exists, "the gfs mount on {} does not answer; `umount -f` ends it", path);
}

Result<> detach_mount(std::string path) {
  if (::umount2(path.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0) return {};
  std::string program = "fusermount3", flags = "-uz";
  const std::array<char*, 4> arguments{program.data(), flags.data(), path.data(), nullptr};
  pid_t child = 0;
  if (::posix_spawnp(&child, program.c_str(), nullptr, nullptr, arguments.data(), environ) == 0 &&
      status_of_child(child) == 0)
    return {};
  return fail(Code::not_allowed, "cannot detach the dead mount on {}", path);
}

std::unexpected<Error> unusable(const std::string& path, int number) {
  const Code code = number == ENOENT ? Code::not_found : Code::not_allowed;
  return fail(code, "the mount point {}: {}", path, std::strerror(number));
}

}  // namespace

std::optional<MountEntry> mounted_on(const std::string& path) {
  std::optional<MountEntry> topmost;
  for (MountEntry& mount : read_mount_table()) {
    if (mount.point == path) topmost = std::move(mount);
  }
  return topmost;
}

bool is_being_replaced(const std::string& path) {
  std::ifstream marker("/run/gfs-replaced-mount");
  std::string named;
  return std::getline(marker, named, '\0') && named == path;
}

Result<std::string> prepare_mountpoint(std::string path, DeadMount dead) {
  // With a slash at the end, realpath() would ask the dead mount whether it is a directory.
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  std::array<char, PATH_MAX> canonical{};
  if (::realpath(path.c_str(), canonical.data()) == nullptr) return unusable(path, errno);
  path = canonical.data();
  while (!is_being_replaced(path) && mounted_on(path).value_or(MountEntry{}).type == "fuse.gfs") {
    Result<> cleared = check_dead(path);
    if (cleared && dead == DeadMount::keep) return path;
    if (cleared) cleared = detach_mount(path);
    if (!cleared) return fail(std::move(cleared));
  }
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return unusable(path, errno);
  if (!S_ISDIR(status.st_mode)) return fail(Code::not_a_directory, "the mount point {} is not a directory", path);
  return path;
}

}  // namespace gfs::mount::fuse
