// ChunkVersions: promises, which fence off older versions of a chunk, and the adoption of a version.
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include "chunkserver/store/checkpoints.h"
#include "chunkserver/store/chunk_registry.h"
#include "chunkserver/store/chunk_syncs.h"
#include "chunkserver/store/store_core.h"

namespace gfs::chunkserver {

class ChunkVersions {
 public:
  ChunkVersions(StoreCore& core, ChunkRegistry& chunks, ChunkSyncs& syncs, Checkpoints& checkpoints)
      : core_(core), chunks_(chunks), syncs_(syncs), checkpoints_(checkpoints) {}

  // Promises the version to a primary. When it returns, the promise is durable, no mutation of an older version is
  // under way, and none will be applied. The chunk is known afterwards even if nothing was held (version 0).
  // Idempotent. stale_version: a newer version was promised, or this one to another primary.
  Task<> promise(ChunkHandle handle, Version version, ServerId primary);
  // Raises the replica to a version; durable when it returns. Serials begin at 1 again. `create`: creates the chunk if
  // it is not held. stale_version: a newer version is held or promised. not_found, suspect.
  Task<> adopt(ChunkHandle handle, Version version, ServerId primary, bool create);

 private:
  Result<> fence(Chunk* chunk, Version version, ServerId primary);
  Task<> promise_now(ChunkHandle handle, Version version, ServerId primary);
  Task<> adopt_now(ChunkHandle handle, Version version, ServerId primary, bool create);

  StoreCore& core_;
  ChunkRegistry& chunks_;
  ChunkSyncs& syncs_;
  Checkpoints& checkpoints_;
};

}  // namespace gfs::chunkserver
