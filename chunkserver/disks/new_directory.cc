#include "chunkserver/disks/new_directory.h"

#include <boost/filesystem.hpp>

#include "base/disk/mount_points.h"

namespace gfs::chunkserver {

namespace {

namespace fs = boost::filesystem;

}  // namespace

DirectoryUse look_at_directory(const std::string& path) {
  boost::system::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (status.type() == fs::file_not_found) return DirectoryUse::missing;
  fs::directory_iterator entry(path, error);
  if (error) return DirectoryUse::used;
  for (; !error && entry != fs::directory_iterator(); entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    if (name != "lost+found" && name != "LOCK") return DirectoryUse::used;
  }
  if (error) return DirectoryUse::used;
  return is_mount_point(path) ? DirectoryUse::mount_point : DirectoryUse::empty;
}

}  // namespace gfs::chunkserver
