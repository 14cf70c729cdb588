// TreeWalk: goes through everything below a directory: each directory before its content, names in order (bytewise).
//
// The place where it stops is a path, so it can go on in a later state: what was there all the time, and was not
// renamed, is visited once.
//
// Pure.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "master/namespace/namespace.h"
#include "master/namespace/path.h"

namespace gfs::master {

class TreeWalk {
 public:
  struct Visitor {
    // `path` is relative to the top: "a/b". False: stop after this name.
    std::function<bool(const std::string& path, InodeId inode)> visit;
    // Whether to visit what is in a directory.
    std::function<bool(InodeId directory)> enters;
    // The name visited before was the last one of its directory.
    std::function<void()> last = [] {};
  };

  explicit TreeWalk(const Namespace& names) : names_(names) {}

  // Visits what comes after the path `after`; empty: everything. Returns the path to go on after; empty: that was all.
  // One call for each object.
  std::string run(InodeId top, std::string_view after, const Visitor& visitor);

 private:
  struct Level {
    InodeId directory;
    std::size_t prefix = 0;  // length of its path in path_, with the slash
    std::string after;
  };

  void find_again(std::string_view after, const Visitor& visitor);
  // False: it is a file, or the visitor leaves it out.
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
