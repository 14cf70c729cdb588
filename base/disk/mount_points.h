// Recognizes the mount point of a missing disk.
#pragma once

#include <string>

#include "base/result.h"

namespace gfs {

// Fails if the path is at or below a mount point from /etc/fstab that is not mounted. This may block.
Result<> check_mounted(const std::string& path);

}  // namespace gfs
