// ChunkCreator: gives files new chunks, and prepares a file's first chunk on its members before the log has it.
//
// The members adopt an empty chunk under a handle that no later leader will use. One entry then gives it to the file
// and records it as active. No client learns of it before that, so an interrupted attempt leaves only empty garbage.
// If the members fail or are late, the chunk is logged as unwritten, and ChunkActivator deals with them.
//
// Owned by Layout; lives on its loop.
#pragma once

#include <set>

#include "base/runtime/single_flight.h"
#include "master/cluster/layout/chunk_activator.h"
#include "master/cluster/layout/chunk_placer.h"

namespace gfs::master {

class ChunkCreator {
 public:
  ChunkCreator(const MasterState& state, ChunkPlacer& placer, ChunkActivator& activator)
      : state_(state), placer_(placer), activator_(activator) {}

  // Does nothing if another task was faster, so the caller must look again. The errors are those of ChunkPlacer.
  Task<> create(InodeId file, std::uint32_t index);
  // Whether servers may hold this chunk although the log does not have it yet.
  bool is_preparing(ChunkHandle handle) const { return preparing_.contains(handle); }

 private:
  Task<> create_first(InodeId file);
  Task<> prepare_and_log(AllocateChunkOp op);

  // Set once.
  const MasterState& state_;
  ChunkPlacer& placer_;
  ChunkActivator& activator_;

  // State.
  std::set<ChunkHandle> preparing_;
  bool was_refused_ = false;  // the last chunk; otherwise each retry against a quota would leave garbage
  SingleFlight<InodeId> first_chunks_;
};

}  // namespace gfs::master
