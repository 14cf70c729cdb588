// Images: sparse files of several chunks, which one mount writes, punches, zeroes and copies into each other.
//
// A closed image must equal its model on every mount, and no hole that lseek() reports may cover data. After an
// interruption, each byte must have a value that it has had since the last sync.
#pragma once

#include "client_cli/client/io/open_file.h"
#include "tests/sim/mount/mount_process.h"

namespace gfs::sim::mounts {

class Images {
 public:
  Images(Scene& scene, int mount, std::uint64_t seed) : scene_(scene), mount_(mount), random_(seed) {}

  Task<> round(MountProcess& process);
  // The ordinary client overwrites an image between two rounds. It makes no claim, and keeps its layouts.
  Task<> client_round();
  // Checks the image whose change was interrupted, and replaces it.
  Task<> recover(MountProcess& process);
  Task<> check_all(MountProcess& process);
  Task<> check_from_outside();
  int changes() const { return changes_; }

 private:
  struct Image {
    std::string path;  // empty: it has not been created yet
    std::string content;
    std::vector<std::string> earlier;             // the contents since the last sync; empty: it is closed
    std::shared_ptr<client::OpenFile> kept_open;  // by the ordinary client
    bool is_being_truncated = false;              // the call has not succeeded
  };

  Task<> change(MountProcess& process, Descriptor& file, Image& image);
  Task<> write(MountProcess& process, Descriptor& file, Image& image);
  // Writes scattered pages and syncs them, as a database does.
  Task<> commit_pages(MountProcess& process, Descriptor& file, Image& image);
  Task<> copy(MountProcess& process, Descriptor& file, Image& image, Image& source);
  Task<> check(MountProcess& process, const Image& image);
  // Notes a change that is about to be made.
  static void put(Image& image, std::uint64_t offset, const std::string& bytes);
  void compare(const std::string& what, std::string_view found, std::string_view expected);
  std::string any_bytes();
  // Often at the border of a chunk or a block.
  std::uint64_t any_offset();

  Scene& scene_;
  const int mount_;
  Random random_;
  std::array<Image, 3> images_;
  int created_ = 0, changes_ = 0;
  Semaphore turn_{1};
};

}  // namespace gfs::sim::mounts
