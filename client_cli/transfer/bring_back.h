// The rules for files that a rollback or a fetch brings back.
#pragma once

#include <map>

#include "client_cli/transfer/target/target.h"

namespace gfs::transfer {

// The protection that a file has of its own. A restored version that replaces the file must not have less.
class FilePolicy {
 public:
  static Task<FilePolicy> of(Filesystem& filesystem, std::string path);
  Task<> apply(Filesystem& filesystem, std::string path) const;

 private:
  std::uint32_t replicas_ = 0;
  std::optional<bus::SetRetention> retention_;
};

// Asks a cluster whether its limits of `--expire SIZE` would keep files that are brought back.
class SizeLimits {
 public:
  explicit SizeLimits(Filesystem& filesystem) : filesystem_(filesystem) {}

  // Returns the directory whose limit applies to the files of this directory, or "".
  Task<std::string> holder_of(std::string directory);
  // Returns why the file would expire immediately, or "".
  Task<std::string> objection(bus::CheckFit file);

 private:
  Filesystem& filesystem_;
  std::map<std::string, std::string> holders_;
};

}  // namespace gfs::transfer
