// Recognizes the mount point of a missing disk.
#pragma once

#include <string>

#include "base/result.h"

namespace gfs {

// Whether a disk or another directory is mounted on the path. This may block.
bool is_mount_point(const std::string& path);

// Fails if the path is at or below a mount point from /etc/fstab that is not mounted, or is bound there from such a place.
// This may block.
Result<> check_mounted(const std::string& path);

}  // namespace gfs
