// TreeFreeze: brings a tree of any size to a moment at which none of its chunks takes writes, and the sizes of its files
// are in the log.
//
//   prepare   walks the tree in slices and freezes the chunks of each slice. Writers continue, in new versions of their
//             chunks; their files are collected (FileFreezer::TreeWatch) and visited again
//   close     stops the writers of the tree, and freezes the files that were collected last
//   check     confirms the result, in the state to which the snapshot's op will be applied
//
// So writers pause for a time that depends on how many files are being written, and not on the size of the tree. They
// continue when this object is destroyed.
//
// Lives on the master's loop, for one attempt to create a snapshot.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "master/cluster/layout/layout.h"

namespace gfs::master {

class TreeFreeze {
 public:
  // The time in which the primaries of one slice must have frozen their chunks.
  static constexpr Duration kFreezeTime = 10s;

  // `slice`: the names and chunks that are visited without a pause. `progress` is increased after each slice.
  // `only`: as in SnapshotOp.
  TreeFreeze(const MasterState& state, Journal& journal, Layout& layout, Executor& executor, InodeId head,
             std::size_t slice, std::uint64_t& progress, std::vector<std::string> only = {});

  // unavailable: a chunk cannot be frozen.
  Task<> prepare();
  // The same errors. May be repeated after check() has failed.
  Task<> close(Instant until);
  // conflict: a file has been opened for writing, or has come into the tree, since close().
  Result<> check();

  // The length of the longest path that the walk has seen, relative to the head and with its first slash.
  std::size_t longest_path() const { return longest_path_; }

 private:
  struct Level {
    InodeId directory;
    std::size_t path = 0;  // its length, as in longest_path()
    std::string after = {};
  };
  // What has to be done for some files before they can be copied.
  struct Work {
    std::vector<InodeId> files;
    std::vector<ChunkHandle> unfrozen;
    std::vector<ChunkHandle> old;  // unwritten according to the log, but from before a restore
    std::vector<SetSizeOp> sizes;
  };

  // Begins another walk, over the inodes that have been opened.
  void take_opened();
  bool walked() const { return levels_.empty() && tops_.empty(); }
  Work next_slice();
  // Returns the number of chunks that it has looked at.
  std::size_t examine(InodeId file, Work& work) const;
  Work examine(const std::vector<InodeId>& files) const;
  Task<> activate(Work work);
  Task<> freeze(std::vector<InodeId> files, Instant until);

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  Layout& layout_;
  Executor& executor_;
  const InodeId head_;
  const std::size_t slice_;
  const std::vector<std::string> only_;
  const bool read_only_;  // the tree is in a snapshot, so none of its chunks is being written
  std::uint64_t& progress_;

  // State.
  FileFreezer::TreeWatch watch_;
  std::vector<InodeId> tops_;  // the files and trees that the current walk has not reached
  std::vector<Level> levels_;  // the directories that it is in
  std::size_t longest_path_ = 0;
};

}  // namespace gfs::master
