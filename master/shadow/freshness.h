// Freshness: until when a master of a group has everything that the group has committed.
//
// The leader knows that of itself. A follower hears with every message how far the leader has committed, and has that
// once it has applied it. A master that is cut off from its group falls behind without a new message.
//
// Pure: time is an argument. Owned by ShippingService.
#pragma once

#include <optional>

#include "master/consensus/raft/raft.h"

namespace gfs::master {

class Freshness {
 public:
  explicit Freshness(const raft::Raft& group) : group_(group) {}

  // The master never had another one, and lacks nothing.
  bool alone() const { return group_.alone(); }
  // `applied`: the last entry that this master has applied. Nothing: it has not had everything since its start.
  std::optional<Instant> complete_at(std::uint64_t applied, Instant now);

 private:
  raft::Raft::Known newest(Instant now) const;

  const raft::Raft& group_;
  // One sample is kept until it is reached. While much is written, the newest one never is.
  std::optional<raft::Raft::Known> sample_;
  Instant complete_at_{};
};

}  // namespace gfs::master
