// Pushes a fragment's bytes along a chain of a chunk's members: to the first one, which forwards them to the next. A
// push has no answer; the WriteChunk sent right after it has one.
#pragma once

#include <vector>

#include "bus/messages/client/chunkserver.h"
#include "client_cli/client/cluster/context.h"

namespace gfs::client {

// `chain` is in the order the bytes travel. Errors name the first member.
Result<> push(Context& context, const std::vector<bus::Member>& chain, bus::PushFragment fragment);

// Waits for the writer's turn at the primary. An older server makes no writer wait. The pointers outlive the task, and
// `deadline` moves on while the writers ahead make progress.
Task<bus::ReservePush::Reply> reserve(Context* context, const bus::ChunkLayout* layout, bus::Member primary,
                                      RequestId id, std::uint64_t size, Instant* deadline);

// After missing_data: returns true if the bytes are only late, so that the request should be repeated without them.
// `deadline` moves on if they make progress, and outlives the task.
Task<bool> is_on_its_way(Context* context, RequestId id, Instant asked, Instant* deadline);

// Whether the members still have the pushed bytes after a request for them has failed with this code.
inline bool keeps_pushed_bytes(Code code) {
  return code == Code::deadline || code == Code::overloaded || code == Code::out_of_sequence ||
         code == Code::replica_failed;
}

}  // namespace gfs::client
