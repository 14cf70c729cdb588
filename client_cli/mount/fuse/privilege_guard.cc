#include "client_cli/mount/fuse/privilege_guard.h"

#include <fcntl.h>
#include <linux/mount.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "base/disk/mount_table.h"
#include "base/log.h"
#include "client_cli/mount/fuse/caller.h"

namespace gfs::mount::fuse {

namespace {

constexpr int kOpenAttemptsMax = 8;  // any concurrent mount or rename can fail a lookup that must not block

std::uint64_t restrictions_of(const Options& options) {
  return (options.allows("suid").value_or(false) ? 0 : MOUNT_ATTR_NOSUID) |
         (options.allows("dev").value_or(false) ? 0 : MOUNT_ATTR_NODEV);
}

std::uint64_t restrictions_of(const MountEntry& mount) {
  const std::string flags = mount.flags + ",";
  return (flags.contains(",nosuid,") ? MOUNT_ATTR_NOSUID : 0) | (flags.contains(",nodev,") ? MOUNT_ATTR_NODEV : 0);
}

// The path may lead through this file system, whose only thread is this one. So the lookup must not send a request.
UniqueFd open_from_cache(const std::string& path) {
  const open_how how{.flags = O_PATH | O_CLOEXEC, .mode = 0, .resolve = RESOLVE_CACHED | RESOLVE_NO_SYMLINKS};
  for (int attempt = 1;; ++attempt) {
    UniqueFd opened(static_cast<int>(::syscall(SYS_openat2, AT_FDCWD, path.c_str(), &how, sizeof how)));
    if (opened || errno != EAGAIN || attempt == kOpenAttemptsMax) return opened;
  }
}

bool is_on(const UniqueFd& opened, const MountEntry& mount) {
  std::ifstream facts(fmt::format("/proc/self/fdinfo/{}", opened.get()));
  for (std::string line; std::getline(facts, line);) {
    if (line == fmt::format("mnt_id:\t{}", mount.id)) return true;
  }
  return false;
}

Result<> impose(const MountEntry& mount, std::uint64_t restrictions) {
  const UniqueFd root = open_from_cache(mount.point);
  if (!root) return fail(Code::unavailable, "cannot open the mount point: {}", std::strerror(errno));
  if (!is_on(root, mount)) return fail(Code::conflict, "another mount covers it");
  mount_attr change{};
  change.attr_set = restrictions;
  if (::syscall(SYS_mount_setattr, root.get(), "", AT_EMPTY_PATH, &change, sizeof change) == 0) return {};
  return fail(Code::not_allowed, "{}", std::strerror(errno));
}

}  // namespace

PrivilegeGuard::PrivilegeGuard(EventLoop& loop, Volume& volume, const Options& options)
    : loop_(loop), volume_(volume), required_(restrictions_of(options)) {}

void PrivilegeGuard::start(std::string device) {
  device_ = std::move(device);
  if (required_ == 0) return;
  // The table is always readable, and each change of it is an edge.
  table_.reset(::open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC));
  if (table_) watch_ = loop_.watch(table_.get(), true, [this] { restore_flags(); });
}

Task<Opened> PrivilegeGuard::open_program(NodeId node, ThreadId thread) {
  const Opened opened = co_await volume_.open(node, false, thread);
  if ((required_ & MOUNT_ATTR_NOSUID) == 0 || is_nosuid_for(thread)) co_return opened;
  restore_flags();
  if (is_nosuid_for(thread) || volume_.hide_set_id_or_release(opened.handle)) co_return opened;
  log::write_limited(log::Level::warn, "mount_refused_set_id_program",
                     {{"path", volume_.describe(node)},
                      {"why", "the caller's mount point lacks nosuid, or this process cannot see the caller"}});
  co_return fail(Code::not_allowed, "this mount does not allow set-user-ID programs");
}

void PrivilegeGuard::restore_flags() const {
  for (const MountEntry& mount : read_mount_table()) {
    if (mount.device != device_ || (required_ & ~restrictions_of(mount)) == 0) continue;
    if (const Result<> imposed = impose(mount, required_)) {
      log::write_limited(log::Level::warn, "mount_flags_restored", {{"mountpoint", mount.point}, {"had", mount.flags}});
    } else {
      log::write_limited(log::Level::error, "mount_flags_lost",
                         {{"mountpoint", mount.point}, {"has", mount.flags}, {"why", imposed.error().text()}});
    }
  }
}

// A request does not say through which mount point it came. The kernel honours set-ID bits only on those of the caller's
// own namespace.
bool PrivilegeGuard::is_nosuid_for(ThreadId thread) const {
  bool is_listed = false;
  for (const MountEntry& mount : mounts_of_caller(thread)) {
    if (mount.device != device_) continue;
    if ((restrictions_of(mount) & MOUNT_ATTR_NOSUID) == 0) return false;
    is_listed = true;
  }
  return is_listed;
}

}  // namespace gfs::mount::fuse
