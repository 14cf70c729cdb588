// ChunkRepairs: replaces single bad blocks without a new version, and marks chunks as damaged, sound or in doubt.
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include <string>

#include "chunkserver/store/checkpoints.h"
#include "chunkserver/store/chunk_reads.h"
#include "chunkserver/store/chunk_registry.h"
#include "chunkserver/store/store_core.h"

namespace gfs::chunkserver {

class ChunkRepairs {
 public:
  ChunkRepairs(StoreCore& core, ChunkRegistry& chunks, Checkpoints& checkpoints, ChunkReads& reads)
      : core_(core), chunks_(chunks), checkpoints_(checkpoints), reads_(reads) {}

  // Replaces the bytes of a damaged block; durable when it returns. conflict: the bytes do not match the block's
  // checksum.
  Task<> repair_block(ChunkHandle handle, std::uint32_t block, Bytes bytes);
  // Reads all blocks from the disk. If all of them verify, the chunk is not damaged any more, and it returns true.
  // Never for a distrusted chunk.
  Task<bool> settle_damage(ChunkHandle handle);
  // Marks a chunk as damaged whose blocks verify, but which is known to be wrong. Only install_copy() ends that.
  void distrust(ChunkHandle handle, std::string reason);
  // Finds damage that reads do not notice before the next start: a data file that was deleted while it is open, and a
  // bad metadata file whose contents are in memory. Both are written again.
  Task<> repair_files(ChunkHandle handle);
  // Puts every replica in doubt, durably.
  Task<> doubt_all();
  // Whether replicas in doubt may lack even synced bytes, because the journal was damaged.
  Task<bool> may_lack_synced_bytes();
  // Ends that state if no replica is in doubt any more.
  Task<> review_doubts();

 private:
  Task<> repair_files_now(ChunkHandle handle);
  Task<> verify_meta(Chunk* chunk);
  Task<> repair_block_now(ChunkHandle handle, std::uint32_t block, Bytes bytes);
  Task<bool> settle_damage_now(ChunkHandle handle);

  StoreCore& core_;
  ChunkRegistry& chunks_;
  Checkpoints& checkpoints_;
  ChunkReads& reads_;
};

}  // namespace gfs::chunkserver
