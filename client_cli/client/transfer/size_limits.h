// SizeLimits: asks a cluster whether its limits of `--expire SIZE` would keep files that are brought back.
#pragma once

#include <map>

#include "client_cli/client/transfer/target/target.h"

namespace gfs::transfer {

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
