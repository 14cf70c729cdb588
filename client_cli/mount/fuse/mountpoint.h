// The local directory of a mount, and what is mounted on it.
#pragma once

#include <optional>
#include <string>

#include "base/disk/mount_table.h"
#include "base/result.h"

namespace gfs::mount::fuse {

// The topmost mount on a canonical path. It sends no request to any file system.
std::optional<MountEntry> mounted_on(const std::string& path);

// Whether an upgrade is replacing the mount on a canonical path (debian/restart). The new mount then goes on top of the
// running one, so that the directory below is never visible.
bool is_being_replaced(const std::string& path);

// A gfs mount whose process has died keeps programs from writing to the directory below it, so it is detached last.
enum class DeadMount : bool { keep, detach };

// Returns the canonical path of a directory to mount on.
//   not_found · not_a_directory · not_allowed · already_exists: a running gfs mount is there, and is not being replaced
Result<std::string> prepare_mountpoint(std::string path, DeadMount dead);

}  // namespace gfs::mount::fuse
