// BorrowedLengths: the synced lengths of the chunks that only snapshots and clones still have.
//
// No index leads from such a chunk to its files. Only a salvage needs the length, and salvages come in bursts, so one walk
// over all borrowed chunks serves a whole burst.
//
// Pure. Owned by PrimaryOrders.
#pragma once

#include <map>

#include "master/state/state.h"

namespace gfs::master {

class BorrowedLengths {
 public:
  std::uint64_t of(const MasterState& state, ChunkHandle handle, Instant now);
  void forget_if_old(Instant now);

 private:
  std::map<ChunkHandle, std::uint64_t> lengths_;
  Instant walked_{};
};

}  // namespace gfs::master
