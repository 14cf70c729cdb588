// WriteBatcher: sends write requests to primaries. The small writes that precede a sync of a chunk share one request
// (bus::WriteBatch) if they start in the same turn of the loop.
//
// Only the transport is shared. Each write keeps its request id and gets its own result, so its caller retries it as if
// it had been sent alone. The request is cancelled when all of its writes are.
//
// Owned by ChunkWriter; one thread; its tasks must not outlive it.
#pragma once

#include <memory>
#include <optional>

#include "base/runtime/scoped_timer.h"
#include "bus/messages/client/chunkserver.h"
#include "client_cli/client/cluster/context.h"

namespace gfs::client {

class WriteBatcher {
 public:
  explicit WriteBatcher(Context& context) : context_(context) {}

  // One attempt of a write. `options` has its request id.
  Task<bus::WriteChunk::Reply> send(bus::Member primary, bus::WriteChunk ask, bus::CallOptions options);
  // Context::extended() for a write that was sent at `asked`.
  Instant extended(Instant deadline, Instant asked) const;

 private:
  struct Batch;

  // Returns the batch that the write must join, or null if it goes alone.
  std::shared_ptr<Batch> batch_for(const bus::Member& primary, const bus::WriteChunk& ask);
  void flush();

  Context& context_;
  std::weak_ptr<Batch> open_;  // its writes own it
  std::optional<ScopedTimer> flush_timer_;
};

}  // namespace gfs::client
