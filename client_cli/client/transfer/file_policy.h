// FilePolicy: the protection that a file has of its own. A restored version that replaces the file must not have less.
#pragma once

#include "client_cli/client/filesystem.h"

namespace gfs::transfer {

class FilePolicy {
 public:
  static Task<FilePolicy> of(client::Filesystem& filesystem, std::string path);
  Task<> apply(client::Filesystem& filesystem, std::string path) const;

 private:
  std::uint32_t replicas_ = 0;
  std::optional<bus::SetRetention> retention_;
};

}  // namespace gfs::transfer
