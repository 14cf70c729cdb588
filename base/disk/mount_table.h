// The mounts that this process sees. Reading them sends no request to any file system.
#pragma once

#include <string>
#include <vector>

namespace gfs {

// One line of mountinfo (proc(5)).
struct MountEntry {
  int id = 0, parent = 0;
  std::string device;  // MAJOR:MINOR
  std::string root;    // the directory of the file system that appears at `point`
  std::string point;
  std::string type;
  std::string options;     // of the file system
  std::string flags = {};  // of this mount, such as "rw,nosuid"
};
using MountTable = std::vector<MountEntry>;

// Empty if the file cannot be read. Of several mounts on one path, the topmost comes last.
MountTable read_mount_table(const std::string& file = "/proc/self/mountinfo");

// Whether a file system, or another directory, is mounted on this canonical path. A directory that is only bound onto
// itself, as by systemd's ReadWritePaths=, does not count: it is still stored on the disk below. A Btrfs subvolume that is
// mounted on its own path looks the same, so it counts only if the options of the path's line in /etc/fstab name it.
bool has_mount_on(const MountTable& table, const std::string& path, const std::string& fstab_options = {});

}  // namespace gfs
