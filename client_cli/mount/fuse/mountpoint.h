// The local directory of a mount, and what is mounted on it.
#pragma once

#include <optional>
#include <string>

#include "base/disk/mount_table.h"
#include "base/result.h"

namespace gfs::mount::fuse {

// The topmost mount on a canonical path. It sends no request to any file system.
std::optional<MountEntry> mounted_on(const std::string& path);

// Returns the canonical path of a directory to mount on, and detaches a gfs mount there whose process has died. It forks,
// so it must be called before any thread starts.
//   not_found · not_a_directory · not_allowed · already_exists: a running gfs mount is there
Result<std::string> prepare_mountpoint(std::string path);

}  // namespace gfs::mount::fuse
