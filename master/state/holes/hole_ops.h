// The op that records how much sparse chunks store (op_traits.h).
#pragma once

#include "master/state/op_traits.h"

namespace gfs::master {

// Sets Chunk::stored, and counts the holes of these files again. Users see no change of the files. Chunks and files that
// no longer exist are ignored.
struct NoteHolesOp {
  static constexpr OpTraits traits{"note_holes"};
  struct Measured {
    static constexpr std::uint64_t kFull = UINT64_MAX;
    ChunkHandle handle;
    std::uint64_t stored = kFull;
    GFS_FIELDS(handle, stored);
  };
  std::vector<Measured> chunks;
  std::vector<InodeId> files;
  GFS_FIELDS(chunks, files);
};
Decision apply_op(StateUpdate& update, const NoteHolesOp& op);

// Counts the holes of all files, when the log reaches the level that has them.
void count_all_holes(StateUpdate& update);

}  // namespace gfs::master
