// ChunkUse: held by a coroutine while it works on a chunk, so that the chunk's checksums and activity stay in
// memory. The last one frees the activity, unless the next user needs its contents. So a chunk at rest uses no memory
// for it.
#pragma once

#include "chunkserver/store/chunk.h"

namespace gfs::chunkserver {

class ChunkUse {
 public:
  explicit ChunkUse(Chunk* chunk) : chunk_(chunk) {
    if (!chunk_->activity) {
      chunk_->activity = std::make_unique<Activity>();
      chunk_->activity->plan_serial = chunk_->serial;
      chunk_->activity->plan_lsn = chunk_->committed_lsn;
    }
    ++chunk_->activity->users;
  }
  ChunkUse(const ChunkUse&) = delete;
  ChunkUse& operator=(const ChunkUse&) = delete;
  ~ChunkUse() {
    Activity& activity = *chunk_->activity;
    if (--activity.users == 0 && !activity.tail_garbage) chunk_->activity.reset();
  }

 private:
  Chunk* chunk_;
};

// Waits until no mutation of the chunk is in flight. The caller holds the gate, so no new one begins.
inline Task<> drained(Chunk* chunk) {
  if (chunk->activity->in_flight.empty()) co_return;
  co_await chunk->activity->drained.wait();
}

}  // namespace gfs::chunkserver
