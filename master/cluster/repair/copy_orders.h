// CopyOrders: orders servers to copy chunks, for repair and for balance, at a bounded speed.
//
// At most two copies go into a server at once, and at most two out of it. Each gets half of the bytes a second that a
// server may take, so the sum stays within the limit.
//
// Owned by Master; lives on its loop.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/map_lookup.h"
#include "bus/endpoint.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "master/cluster/layout/decision_log.h"
#include "master/cluster/layout/member_health.h"
#include "master/cluster/repair/copy_limits.h"

namespace gfs::master {

class CopyOrders {
 public:
  struct Limits {
    std::uint64_t per_server = 0, per_cluster = 0;  // bytes a second; 0: no limit
  };
  struct Flow {
    ServerId source, target;
  };

  // `limits`: unless an operator sets others.
  CopyOrders(const MasterState& state, ServerTable& servers, const MemberHealth& health, DecisionLog& decisions,
             bus::Endpoint& endpoint, Limits limits)
      : state_(state),
        servers_(servers),
        health_(health),
        decisions_(decisions),
        endpoint_(endpoint),
        settings_(limits) {}

  // The member to copy from: the least busy one, preferably not the primary, which has most to do. One that failed
  // lately comes last. unavailable: there is none · overloaded: all sources are busy, or the target is, or the whole
  // cluster
  Result<ServerId> source_for(ChunkHandle handle, const Chunk& chunk, ServerId target) const;
  // Afterwards the target has a copy beside its chunks, a moment old. `source`: from source_for(), just now.
  Task<bus::CloneChunk::Reply> clone(ChunkHandle handle, ServerId source, ServerId target);
  // The same, and again if much was copied, so that little has changed since. Gives the copied bytes.
  // The chunk's size is promised to the copy in the target's SpaceAccount.
  // A server sends the first piece of a copy at once, so many small copies would exceed the limit. A copy therefore
  // counts as running for as long as its bytes take at its rate.
  Task<std::uint64_t> copy(ChunkHandle handle, ServerId source, ServerId target);

  // A copy from it failed within the last minute, perhaps because its disk is dying.
  bool failed_lately(ServerId source) const {
    auto found = failed_.find(source);
    return found != failed_.end() && now() - found->second < kSourceAvoided;
  }
  CopyRoom room() const;
  std::size_t into(ServerId server) const { return count(into_, server); }
  std::size_t out_of(ServerId server) const { return count(out_of_, server); }
  // The servers that take no more copies.
  std::vector<ServerId> full() const;
  std::size_t under_way() const { return flows_.size(); }
  std::optional<Flow> flow(ChunkHandle handle) const;
  Limits limits() const;
  // The number of copies that may run at once.
  std::size_t at_once() const { return CopyLimits::at_once(servers_.count_up(now())); }
  std::uint64_t copied_bytes() const { return copied_bytes_; }  // since the master started

 private:
  static constexpr Duration kSourceAvoided = 60s;
  class Counted;
  using Counts = std::map<ServerId, std::size_t>;

  static std::size_t count(const Counts& counts, ServerId server) { return find_or(counts, server); }
  Instant now() const { return endpoint_.executor().now(); }
  // The limit of one copy, in bytes a second; 0: none.
  std::uint64_t rate() const;

  // Set once.
  const MasterState& state_;
  ServerTable& servers_;
  const MemberHealth& health_;
  DecisionLog& decisions_;
  bus::Endpoint& endpoint_;
  const Limits settings_;

  // State.
  std::map<ChunkHandle, Flow> flows_;  // under way
  Counts into_, out_of_;
  std::map<ServerId, Instant> failed_;  // by source: its last copy that failed, unless for the target's want of room
  std::uint64_t copied_bytes_ = 0;
};

}  // namespace gfs::master
