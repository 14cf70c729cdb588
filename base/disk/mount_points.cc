#include "base/disk/mount_points.h"

#include <mntent.h>

#include <array>
#include <climits>
#include <filesystem>
#include <memory>
#include <set>

#include "base/disk/mount_table.h"

namespace gfs {

namespace {

// Leaves out the directories that are meant to be bound onto themselves.
std::set<std::string> mount_points_in_fstab() {
  std::set<std::string> points;
  const std::unique_ptr<FILE, int (*)(FILE*)> file(::setmntent("/etc/fstab", "r"), ::endmntent);
  std::array<char, 8192> line{};
  for (mntent entry{}; file && ::getmntent_r(file.get(), &entry, line.data(), line.size()) != nullptr;) {
    if (std::string_view(entry.mnt_fsname) == entry.mnt_dir) continue;
    std::array<char, PATH_MAX> real{};
    if (::realpath(entry.mnt_dir, real.data()) != nullptr) points.emplace(real.data());
  }
  return points;
}

}  // namespace

Result<> check_mounted(const std::string& path) {
  std::error_code unknown;
  const std::string real =
      std::filesystem::weakly_canonical(std::filesystem::absolute(path, unknown), unknown).string() + "/";
  const MountTable mounted = read_mount_table();
  for (const std::string& point : mount_points_in_fstab()) {
    if (real.starts_with(point + "/") && !mounted.empty() && !has_mount_on(mounted, point))
      return fail(Code::io_error, "{} is in /etc/fstab, but is not mounted", point);
  }
  return {};
}

}  // namespace gfs
