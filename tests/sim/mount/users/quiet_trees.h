// QuietTrees: directories that change rarely, while a mount keeps reading them under a subtree lease. Once a change has
// returned, every open, listing and lookup must show it (checker `caches`).
//
// Each directory has one owner, a mount or the ordinary client, which makes one change at a time.
#pragma once

#include <deque>

#include "tests/sim/mount/mount_process.h"

namespace gfs::sim::mounts {

class QuietTrees {
 public:
  QuietTrees(Scene& scene, const Mounts& mounts, std::uint64_t seed) : scene_(scene), mounts_(mounts), random_(seed) {}

  Task<> create();
  // Starts a reader of the next directory, and changes it meanwhile.
  Task<> round();
  std::uint64_t checks() const { return checks_; }

 private:
  enum class Change : std::uint8_t { replace, overwrite, add_name, remove_name };
  enum class Name : std::uint8_t { unused, creating, present, removing, removed };
  struct Tree {
    std::string path;
    int owner = 0;                        // kMounts: the ordinary client
    std::uint64_t begun = 1, closed = 1;  // versions of the file `text`
    std::vector<Name> names = {};         // by number; the last one is unused
    bool is_changing = false;
  };

  // `writer` is null for the ordinary client.
  Task<> change(Tree* tree, Change what, MountProcess* writer, int reader);
  Task<> write_text(Tree* tree, Change what, MountProcess* writer);
  Task<> change_name(Tree* tree, Change what, MountProcess* writer);
  Task<> keep_reading(MountProcess* reader, const Tree* tree, Change what);
  Task<> check(MountProcess* reader, const Tree* tree, Change what);
  Task<> check_text(MountProcess* reader, const Tree* tree);
  Task<> check_names(MountProcess* reader, const Tree* tree);

  Scene& scene_;
  const Mounts& mounts_;
  Random random_;
  std::deque<Tree> trees_;
  std::uint64_t rounds_ = 0, checks_ = 0;
};

}  // namespace gfs::sim::mounts
