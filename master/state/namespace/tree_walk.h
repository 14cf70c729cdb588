// TreeWalk: visits everything below a directory. A directory precedes its contents, and names are sorted bytewise.
//
// Its position is a path, so a walk can resume after the namespace has changed. An entry that exists throughout and is
// not renamed is visited exactly once.
//
// Pure.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "master/state/namespace/namespace.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

class TreeWalk {
 public:
  struct Visitor {
    // `path` is relative to the top: "a/b". False: stop after this name.
    std::function<bool(const std::string& path, InodeId inode)> visit;
    // Whether to visit what is in a directory.
    std::function<bool(InodeId directory)> enters;
    // Called if the entry that was just visited is the last in its directory.
    std::function<void()> last = [] {};
  };

  explicit TreeWalk(const Namespace& names) : names_(names) {}

  // Visits the entries after the path `after`, or all entries if it is empty. Returns the path to resume after, or an
  // empty string at the end. Call it only once per object.
  std::string run(InodeId top, std::string_view after, const Visitor& visitor);

 private:
  struct Level {
    InodeId directory;
    std::size_t prefix = 0;  // length of its path in path_, with the slash
    std::string after;
  };

  void resume_after(std::string_view after, const Visitor& visitor);
  // Returns false if the inode is not a directory, or the visitor skips it.
  bool enter(InodeId inode, const Visitor& visitor);
  // Visits the names of the innermost directory up to one that is entered, or to its end. False: the visitor stopped.
  bool step(const Visitor& visitor);

  const Namespace& names_;
  std::vector<Level> open_;
  std::string path_;  // of the name visited last
};

// Checks that no path in the tree at `top` exceeds `limit` if the tree moves, or is copied, from `source` to `target`. No
// request could name such an entry. Error: invalid_argument.
Result<> check_path_lengths(const Namespace& names, InodeId top, std::string_view source, std::string_view target,
                            std::size_t limit = kPathMax);

}  // namespace gfs::master
