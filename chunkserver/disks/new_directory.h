// Classifies a data directory, to decide whether it can be formatted or may be the mount point of a missing disk.
#pragma once

#include <cstdint>
#include <string>

namespace gfs::chunkserver {

enum class DirectoryUse : std::uint8_t {
  missing,      // it does not exist yet
  mount_point,  // a mounted disk without gfs data
  empty,        // the mount point of a missing disk looks like this, too
  used,         // there is something in it, or it cannot be read
};

// Ignores lost+found and a lock file.
DirectoryUse look_at_directory(const std::string& path);

}  // namespace gfs::chunkserver
