// Photos: new files that go to a pack, but are too large for a chunkserver's journal to carry.
//
// A photo that was closed must keep its content through all faults (checker `posix`).
#pragma once

#include <deque>

#include "tests/sim/mount/mount_process.h"

namespace gfs::sim::mounts {

class Photos {
 public:
  static constexpr std::uint64_t kChunkSizeMin = 1 << 20;  // a packed file takes at most half of a chunk

  Photos(Scene& scene, std::uint64_t seed) : scene_(scene), random_(seed) {}

  Task<> round(MountProcess& process);
  Task<> check_from_outside();

 private:
  static constexpr std::size_t kKeptMax = 32;

  struct Photo {
    std::uint64_t number = 0, size = 0;
    std::string path() const;
    std::string content() const;
  };

  void compare(const Photo& photo, std::string_view found);

  Scene& scene_;
  Random random_;
  std::uint64_t created_ = 0;
  std::deque<Photo> closed_;
};

}  // namespace gfs::sim::mounts
