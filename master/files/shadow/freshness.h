// Freshness: the latest time at which this master is known to have had every entry that its group had committed.
//
// The leader knows this directly. A follower learns the leader's commit index from each message, and is fresh as of
// that message once it has applied that index. A partitioned master gets no messages, so its time stops advancing.
//
// Pure: time is an argument. Owned by ShippingService.
#pragma once

#include <optional>

#include "master/log/consensus/raft/raft.h"

namespace gfs::master {

class Freshness {
 public:
  explicit Freshness(const raft::Raft& group) : group_(group) {}

  // Whether this is a single master, which is always up to date.
  bool alone() const { return group_.alone(); }
  // `applied` is this master's last applied entry. Returns nullopt if it has not caught up since it started.
  std::optional<Instant> complete_at(std::uint64_t applied, Instant now);

 private:
  raft::Raft::Known newest(Instant now) const;

  const raft::Raft& group_;
  // A sample is kept until it is applied. Under constant writes, the newest sample would never be reached.
  std::optional<raft::Raft::Known> sample_;
  Instant complete_at_{};
};

}  // namespace gfs::master
