// SocketDirectory: DIR/sockets, through which the programs that share an embedded cluster find each other.
//
// Only users who may write DIR can enter it. That is the whole access control: the files in it are open to all.
#pragma once

#include <memory>
#include <string>

#include "base/disk/posix_file.h"

namespace gfs::embedded {

class SocketDirectory {
 public:
  // Creates both directories if necessary. Fails if this user may not write DIR, or its file system has no sockets.
  static Result<SocketDirectory> open(const std::string& cluster);

  // A path to it that is usable in addresses. If its own path is not, this is a symbolic link in /tmp/gfs-UID.
  const std::string& path() const { return path_; }
  int descriptor() const { return directory_->number(); }
  bool was_removed() const;

  Result<std::unique_ptr<Descriptor>> open_lock(const char* name) const;
  // Only the host may call these two.
  void remove_sockets() const;
  void allow_connections() const;

 private:
  std::unique_ptr<Descriptor> directory_;
  std::string path_;
};

}  // namespace gfs::embedded
