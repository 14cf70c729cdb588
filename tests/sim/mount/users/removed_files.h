// RemovedFiles: each mount keeps a file open that has been removed without the trash. The file must stay usable for
// longer than it would linger by itself (checker `posix`), and must be deleted after the unmount (checker `leaks`).
#pragma once

#include "tests/sim/mount/mount_process.h"

namespace gfs::sim::mounts {

class RemovedFiles {
 public:
  RemovedFiles(Scene& scene, std::uint64_t seed) : scene_(scene), random_(seed) {}

  Task<> round(MountProcess& process);
  // Waits until the first file would have been deleted if no mount had kept it.
  Task<> outlast_lingering();
  Task<> check_usable(MountProcess& process);
  Task<> check_deleted();

 private:
  Scene& scene_;
  Random random_;
  std::uint64_t names_ = 0;
  std::map<mount::NodeId, std::string> contents_;  // of the files that were removed
  std::optional<Instant> first_removal_;
};

}  // namespace gfs::sim::mounts
