#include "base/disk/mount_points.h"

#include <mntent.h>

#include <array>
#include <climits>
#include <filesystem>
#include <memory>
#include <set>

namespace gfs {

namespace {

std::set<std::string> mount_points_in(const char* table) {
  std::set<std::string> points;
  const std::unique_ptr<FILE, int (*)(FILE*)> file(::setmntent(table, "r"), ::endmntent);
  std::array<char, 8192> line{};
  for (mntent entry{}; file && ::getmntent_r(file.get(), &entry, line.data(), line.size()) != nullptr;) {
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
  const std::set<std::string> mounted = mount_points_in("/proc/self/mounts");
  for (const std::string& point : mount_points_in("/etc/fstab")) {
    if (real.starts_with(point + "/") && !mounted.empty() && !mounted.contains(point))
      return fail(Code::io_error, "{} is in /etc/fstab, but is not mounted", point);
  }
  return {};
}

}  // namespace gfs
