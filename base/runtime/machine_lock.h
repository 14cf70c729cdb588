// MachineLock: a name that one process of this machine holds until it exits.
//
// It is an abstract socket, so it needs no directory that all users share, and does not keep a disk from being unmounted.
// Processes in other network namespaces do not see it.
#pragma once

#include <string_view>

#include "base/runtime/unique_fd.h"

namespace gfs {

class MachineLock {
 public:
  explicit MachineLock(std::string_view name);

  bool is_held_elsewhere() const { return is_held_elsewhere_; }

 private:
  const UniqueFd socket_;
  bool is_held_elsewhere_ = false;
};

}  // namespace gfs
