#include "client_cli/mount/fuse/remount.h"

#include <sys/mount.h>
#include <sys/statvfs.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "client_cli/mount/fuse/mountpoint.h"

namespace gfs::mount::fuse {

namespace {

struct Restriction {
  std::string_view lifted_by, imposed_by;
  unsigned long in_status, in_call;
};

constexpr auto kRestrictions = std::to_array<Restriction>({{"suid", "nosuid", ST_NOSUID, MS_NOSUID},
                                                           {"dev", "nodev", ST_NODEV, MS_NODEV},
                                                           {"exec", "noexec", ST_NOEXEC, MS_NOEXEC}});

unsigned long restrictions_after(const Options& options, unsigned long status) {
  unsigned long flags = 0;
  for (const Restriction& one : kRestrictions) {
    bool is_imposed = (status & one.in_status) != 0;
    for (const std::string& flag : options.kernel_flags) {
      if (flag == one.lifted_by || flag == one.imposed_by) is_imposed = flag == one.imposed_by;
    }
    if (is_imposed) flags |= one.in_call;
  }
  return flags;
}

}  // namespace

Result<> remount(const Options& options) {
  std::error_code error;
  const std::string path = std::filesystem::canonical(options.mountpoint, error);
  struct statvfs status{};
  if (!error && ::statvfs(path.c_str(), &status) != 0) error.assign(errno, std::generic_category());
  if (error) return fail(Code::not_found, "the mount point {}: {}", options.mountpoint, error.message());
  const std::optional<MountEntry> mounted = mounted_on(path);
  if (!mounted || mounted->type != "fuse.gfs") return fail(Code::not_found, "gfs is not mounted on {}", path);
  // MS_BIND changes only the flags of this mount point, so the file system's own flag still tells how its process started.
  if (!options.read_only && (mounted->options + ",").starts_with("ro,"))
    return fail(Code::read_only, "the whole file system is read-only, not only this mount point; mount it again");
  const unsigned long flags = restrictions_after(options, status.f_flag) | (options.read_only ? MS_RDONLY : 0);
  if (::mount(nullptr, path.c_str(), nullptr, MS_REMOUNT | MS_BIND | flags, nullptr) == 0) return {};
  if (errno == EBUSY) return fail(Code::conflict, "a file on this mount is open for writing");
  return fail(Code::not_allowed, "{}", errno == EPERM ? "only root can remount" : std::strerror(errno));
}

}  // namespace gfs::mount::fuse
