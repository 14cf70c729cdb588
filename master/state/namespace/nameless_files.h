// The two kinds of files that have no name: unfinished files and packs. They count in the usage of no directory.
//
// Pure: part of the state that the log rebuilds. Owned by Namespace.
#pragma once

#include <string>

#include "master/state/namespace/detached_inodes.h"

namespace gfs::master {

// A file that is being written, and gets its name when it is complete.
struct UnfinishedFile {
  InodeId inode;
  std::string path;  // that it is expected to get
  WallMs begun = 0;
  WallMs until = 0;  // it is dropped then, unless it is written to before
};

class UnfinishedFiles : public DetachedInodes<UnfinishedFile> {
 public:
  static constexpr std::size_t kMax = 100'000;

  // Keeps the file at least until then.
  void extend(InodeId file, WallMs until) {
    std::optional<UnfinishedFile> found = find(file);
    if (!found || found->until >= until) return;
    erase(file);
    found->until = until;
    add(*std::move(found));
  }
};

// A file whose only chunk holds the bytes of many small files. It lasts as long as one of them has its part
// (ChunkTable::part).
struct Pack {
  InodeId inode;
  std::string path;  // with which it was begun
  WallMs begun = 0;
  std::int64_t files = 0;  // that it was made for
};

using Packs = DetachedInodes<Pack>;

}  // namespace gfs::master
