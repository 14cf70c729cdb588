// FileFreezer: keeps files unchanged for a moment, so that a snapshot holds all that was acknowledged before it and
// nothing that comes after.
//
//   files    a client that asks where to write waits
//   chunks   their primaries take no more mutations in the present version (Configure, frozen), and answer when all
//            members have everything. A primary that does not answer is replaced, in the next version
//
// A chunk that several files share stays frozen in all its later versions.
//
// Owned by Layout; lives on its loop.
#pragma once

#include <set>
#include <vector>

#include "base/runtime/wait_list.h"
#include "master/cluster/layout/chunk_activator.h"

namespace gfs::master {

class FileFreezer {
 public:
  FileFreezer(const MasterState& state, const ActiveVersions& active, ChunkActivator& activator, Executor& executor);

  // While it lives, nothing in these files changes: writers wait, and the chunks given to freeze() are active and
  // frozen.
  class Freeze {
   public:
    Freeze(FileFreezer& freezer, std::vector<InodeId> files);
    ~Freeze();
    Freeze(const Freeze&) = delete;
    Freeze& operator=(const Freeze&) = delete;

   private:
    friend class FileFreezer;
    FileFreezer& freezer_;
    std::vector<InodeId> files_;
    std::vector<ChunkHandle> chunks_;
  };

  // While it lives, it collects the inodes in a tree that may have got writable chunks: files that were opened for
  // writing, and files and directories that were moved into the tree or within it.
  class TreeWatch {
   public:
    TreeWatch(FileFreezer& freezer, InodeId head);
    ~TreeWatch();
    TreeWatch(const TreeWatch&) = delete;
    TreeWatch& operator=(const TreeWatch&) = delete;

    // From now on writers in the tree wait, and every chunk in it that is activated is frozen.
    void close();
    std::set<InodeId>& opened() { return opened_; }

   private:
    friend class FileFreezer;
    FileFreezer& freezer_;
    const InodeId head_;
    bool closed_ = false;
    std::set<InodeId> opened_;
  };
  // Adds `inode` to the watches of the trees that contain `place`.
  void note_opened(InodeId place, InodeId inode);

  // Until the chunks are frozen. unavailable, with the name of a chunk: it was not frozen in time.
  Task<> freeze(Freeze& by, std::vector<ChunkHandle> chunks, Instant until);
  // Activates the chunks that are not active, as far as possible: then a freeze takes less time.
  Task<> activate(std::vector<ChunkHandle> chunks);
  // Until no freeze has the file or directory, and no closed tree contains it.
  Task<> wait_until_writable(InodeId file);

 private:
  Task<> freeze_one(ChunkHandle handle, Instant until);
  Task<> activate_one(ChunkHandle handle);

  // Set once.
  const MasterState& state_;
  const ActiveVersions& active_;
  ChunkActivator& activator_;
  Executor& executor_;

  // State.
  std::multiset<InodeId> files_;  // once for each freeze
  std::vector<TreeWatch*> watches_;
  WaitList<> thawed_;
};

}  // namespace gfs::master
