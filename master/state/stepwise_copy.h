// StepwiseCopy: copies a tree of any size in bounded steps, as the tree was when the copy began.
//
// The steps walk the source depth first. Other ops run between them. Before one of these changes, moves or deletes an inode
// of the source that is not copied yet, preserve() copies that inode and the directories above it. So:
//
//   * An inode that is not copied yet is unchanged, and still has the name that it had at the beginning.
//   * A source directory is not copied yet, or open (PendingCopy::open), or all its entries are copied.
//   * An entry of an open directory belongs to the copy unless its inode is new or has moved there. It is copied if the
//     copy of the directory has an entry of that name.
//
// A file is copied together with all its chunks, which it shares with the source from then on. The leader keeps the chunks
// of the other files frozen (awaits_copy()). Only one such copy exists at a time.
//
// Pure. Lives during MasterState::apply().
#pragma once

#include <cstdint>
#include <string_view>

#include "master/state/chunks/chunk_table.h"
#include "master/state/namespace/namespace.h"

namespace gfs::master {

class StepwiseCopy {
 public:
  StepwiseCopy(Namespace& names, ChunkTable& chunks) : names_(names), chunks_(chunks) {}

  // No copy may be pending. `time`: by the wall clock.
  void begin(InodeId source, CopyRequest request, WallMs time);
  // Visits about `limit` names and chunks. The copy is complete when no directory is open.
  void step(std::uint64_t limit);

  // These two do nothing if no copy is pending. See NamespaceObserver.
  void preserve(InodeId id);
  void note_attach(InodeId directory, InodeId id);

 private:
  PendingCopy& pending() { return *names_.pending_copy(); }
  // Returns the cost of the copy, in the unit of step().
  std::uint64_t copy_entry(InodeId source, std::string_view name, InodeId into);
  // Shares the chunks of a file, or opens a directory. Returns the number of chunks.
  std::uint64_t copy_content(InodeId source, InodeId copy);

  Namespace& names_;
  ChunkTable& chunks_;
};

// True if one of the inode's names belongs to the source of the pending copy, and is not copied yet.
bool awaits_copy(const Namespace& names, InodeId id);

}  // namespace gfs::master
