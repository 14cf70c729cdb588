// RotatedLog: a file that the ordinary client truncates and refills, while programs on the mounts read it through
// descriptors that stay open. It never contains a zero, so no read may return one (checker `reads`).
#pragma once

#include "tests/sim/mount/mount_process.h"

namespace gfs::sim::mounts {

class RotatedLog {
 public:
  static inline const std::string kPath = "rotated";

  RotatedLog(Scene& scene, std::uint64_t seed) : scene_(scene), random_(seed) {}

  Task<> round(MountProcess& process);
  Task<> client_round();

 private:
  Scene& scene_;
  Random random_;
};

}  // namespace gfs::sim::mounts
