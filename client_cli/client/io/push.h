// Pushes a fragment's bytes along a chain of a chunk's members: to the first one, which forwards them to the next. A
// push has no answer; the WriteChunk sent right after it has one.
#pragma once

#include <vector>

#include "bus/messages/client/chunkserver.h"
#include "client_cli/client/cluster/context.h"

namespace gfs::client {

// `chain` is in the order the bytes travel. Errors name the first member.
Result<> push(Context& context, const std::vector<bus::Member>& chain, bus::PushFragment fragment);

// Waits for the writer's turn at the primary. The pointers outlive the task, and `deadline` moves on while the writers
// ahead make progress.
Task<bus::ReservePush::Reply> reserve(Context* context, const bus::ChunkLayout* layout, bus::Member primary,
                                      RequestId id, std::uint64_t size, Instant* deadline);

// The pushes of one request in a row, with only missing_data between them.
//
// A proxy or a tunnel acknowledges bytes that still wait for its slow link, so late bytes can look lost. Each copy then
// delays all later pieces. Once every member has been the first hop, the time between pushes therefore doubles. Later
// requests give their bytes twice as long as the late ones have needed.
class PushSeries {
 public:
  void note_push(const Context& context, std::uint64_t size, std::size_t members);
  // Call this with each reply to the request. Code::ok: it has succeeded.
  void note_reply(Context& context, Code code);
  // Flow control must time a piece from its first push, because any of the copies may be the one that has arrived.
  bool has_begun() const { return count_ > 0; }
  Instant next_push() const { return next_push_; }

 private:
  std::size_t count_ = 0, members_ = 0;
  bool was_missing_ = false;
  Instant first_push_{}, next_push_{};
};

// After missing_data: returns true if the bytes may only be late, so that the request should be repeated without them.
// `deadline` moves on if they make progress, and outlives the task.
Task<bool> is_on_its_way(Context* context, RequestId id, Instant asked, PushSeries pushes, Instant* deadline);

// Whether the members still have the pushed bytes after a request for them has failed with this code.
inline bool keeps_pushed_bytes(Code code) {
  return code == Code::deadline || code == Code::overloaded || code == Code::out_of_sequence ||
         code == Code::replica_failed;
}

}  // namespace gfs::client
