// CommonTree: a directory in which all clients change the same few names. It has no model. Its calls may fail only by
// colliding, and they fill the kernels' caches with items that others change, for the checks at the end (checker `caches`).
#pragma once

#include "tests/sim/mount/mount_process.h"

namespace gfs::sim::mounts {

class CommonTree {
 public:
  CommonTree(Scene& scene, std::uint64_t seed) : scene_(scene), random_(seed) {}

  Task<> create();
  Task<> round(MountProcess& process);
  Task<> client_round();
  // Changes a new name while all mounts look it up. Nothing touches it again, so a stale item stays until the end.
  Task<> race(const Mounts& mounts);

 private:
  Task<> call(MountProcess& process);
  Task<> change_file(MountProcess& process, std::string path);
  std::string any_path(char kind);

  Scene& scene_;
  Random random_;
  std::uint64_t races_ = 0;
};

}  // namespace gfs::sim::mounts
