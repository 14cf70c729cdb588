// PushService: takes pushed bytes in the pipeline of servers. It forwards a fragment, verifies it, then stages it. In
// this order the next server works while this one verifies. The bytes are not copied.
//
// Pushes are not answered: if one is refused here, the order that names its bytes finds them missing. Sizes and fields
// are checked before anything else.
//
// While a forwarded fragment is slow to leave, its primary is notified, and waits for it instead of having it sent again.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include "bus/adaptive_timeout.h"
#include "bus/endpoint.h"
#include "bus/flow/push_tracker.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "chunkserver/replica/recent_writers.h"
#include "chunkserver/replica/staging.h"

namespace gfs::chunkserver {

class PushService {
 public:
  // The control address of a chunk's primary; empty if it is this server, or is not known.
  using PrimaryOf = std::function<bus::Address(ChunkHandle)>;
  PushService(bus::Endpoint& endpoint, Staging& staging, PrimaryOf primary_of);

  void push(bus::PushFragment fragment);
  // Connects to the servers that fragments may soon be forwarded to. Otherwise the first fragment would wait for the
  // handshakes of its chain, one after the other.
  void expect(const std::vector<bus::Address>& peers);

  // The rest is for the primary.
  Task<bus::Done> forwarding(bus::Forwarding ask, bus::Caller caller);
  // Whether this server or another member is forwarding the bytes.
  bool in_transit(RequestId id) const { return tracker_.state(id) != bus::PushTracker::State::gone; }
  bool is_congested() const { return tracker_.any_moving(); }
  // Bytes that wait for a busy CPU are visible to no sender. So a member also gets twice as long as recent pushes took.
  void note_wait(Duration took) { usual_wait_.answered(took); }
  bool may_still_arrive(RequestId id, Duration waited) const { return waited < usual_wait_.get() || in_transit(id); }
  // Like staged_bytes(), but waits beyond `until` while the bytes may still arrive.
  Task<StagedBytes> receive(RequestId id, ChunkHandle handle, std::uint64_t offset, std::uint64_t size, Instant until);
  // Does nothing if the same fragment is still being sent to that address.
  Result<> forward(const bus::Address& to, ServerId receiver, bus::PushFragment fragment);
  bus::WriteLoad load(Duration at_disk, const std::vector<bus::Member>& others) const;

 private:
  void notify_primaries(const std::vector<bus::PushTracker::Push>& pushes);

  bus::Endpoint& endpoint_;
  Staging& staging_;
  const PrimaryOf primary_of_;
  bus::PushTracker tracker_;
  RecentWriters writers_;
  bus::AdaptiveTimeout usual_wait_{0s, 4s};
};

}  // namespace gfs::chunkserver
