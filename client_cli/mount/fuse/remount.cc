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
  std::string_view lifted_by;
  unsigned long in_status, in_call;
  bool is_guarded;  // the mount's process may impose it again
};

constexpr auto kRestrictions = std::to_array<Restriction>(
    {{"suid", ST_NOSUID, MS_NOSUID, true}, {"dev", ST_NODEV, MS_NODEV, true}, {"exec", ST_NOEXEC, MS_NOEXEC, false}});

Result<unsigned long> restrictions_after(const Options& options, unsigned long status) {
  unsigned long flags = 0;
  for (const Restriction& one : kRestrictions) {
    const bool was_allowed = (status & one.in_status) == 0;
    if (!options.allows(one.lifted_by).value_or(was_allowed)) {
      flags |= one.in_call;
    } else if (one.is_guarded && !was_allowed) {
      return fail(Code::not_allowed, "a remount cannot remove no{}; unmount and mount it again", one.lifted_by);
    }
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
  const Result<unsigned long> restrictions = restrictions_after(options, status.f_flag);
  if (!restrictions) return fail(restrictions.error());
  const unsigned long flags = *restrictions | (options.read_only ? MS_RDONLY : 0);
  if (::mount(nullptr, path.c_str(), nullptr, MS_REMOUNT | MS_BIND | flags, nullptr) == 0) return {};
  if (errno == EBUSY) return fail(Code::conflict, "a file on this mount is open for writing");
  return fail(Code::not_allowed, "{}", errno == EPERM ? "only root can remount" : std::strerror(errno));
}

}  // namespace gfs::mount::fuse
