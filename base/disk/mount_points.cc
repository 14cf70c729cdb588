#include "base/disk/mount_points.h"

#include <mntent.h>

#include <array>
#include <climits>
#include <filesystem>
#include <map>
#include <memory>
#include <utility>

#include "base/disk/mount_table.h"

namespace gfs {

namespace {

constexpr int kNestedBindsMax = 8;

struct FstabLine {
  std::string options;
  std::string bound;  // the source of a bind mount
};

std::string real_path_of(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::weakly_canonical(std::filesystem::absolute(path, unknown), unknown).string();
}

// By mount point. Leaves out the directories that are meant to be bound onto themselves.
std::map<std::string, FstabLine> read_fstab() {
  std::map<std::string, FstabLine> lines;
  const std::unique_ptr<FILE, int (*)(FILE*)> file(::setmntent("/etc/fstab", "r"), ::endmntent);
  std::array<char, 8192> line{};
  for (mntent entry{}; file && ::getmntent_r(file.get(), &entry, line.data(), line.size()) != nullptr;) {
    std::array<char, PATH_MAX> real{};
    if (std::string_view(entry.mnt_fsname) == entry.mnt_dir || ::realpath(entry.mnt_dir, real.data()) == nullptr)
      continue;
    const bool binds = ::hasmntopt(&entry, "bind") != nullptr || ::hasmntopt(&entry, "rbind") != nullptr;
    lines[real.data()] = {entry.mnt_opts, binds ? entry.mnt_fsname : ""};
  }
  return lines;
}

}  // namespace

bool is_mount_point(const std::string& path) {
  const std::string real = real_path_of(path);
  const MountTable mounted = read_mount_table();
  return has_mount_on(mounted, real) || has_mount_on(mounted, real, read_fstab()[real].options);
}

Result<> check_mounted(const std::string& path) {
  const MountTable mounted = read_mount_table();
  if (mounted.empty()) return {};
  const std::map<std::string, FstabLine> fstab = read_fstab();
  std::string next = path;
  for (int binds = 0; !next.empty() && binds <= kNestedBindsMax; ++binds) {
    const std::string real = real_path_of(std::exchange(next, {})) + "/";
    for (const auto& [point, line] : fstab) {
      if (!real.starts_with(point + "/")) continue;
      if (!has_mount_on(mounted, point, line.options))
        return fail(Code::io_error, "{} is in /etc/fstab, but is not mounted", point);
      next = line.bound;
    }
  }
  return {};
}

}  // namespace gfs
