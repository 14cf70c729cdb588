#include "master/files/shadow/freshness.h"

#include <algorithm>

namespace gfs::master {

raft::Raft::Known Freshness::newest(Instant now) const {
  // A new leader's commit index may be too low until an entry of its own term is committed.
  if (group_.leads() && group_.settled()) return {group_.commit(), group_.confirmed(now)};
  // The leader may have been partitioned for up to election_max without noticing.
  const raft::Raft::Known told = group_.told();
  return {told.commit, told.at - raft::Settings{}.election_max};
}

std::optional<Instant> Freshness::complete_at(std::uint64_t applied, Instant now) {
  for (int look = 0; look < 2; ++look) {
    if (!sample_) sample_ = newest(now);
    if (applied < sample_->commit) break;
    complete_at_ = std::max(complete_at_, sample_->at);
    sample_.reset();
  }
  if (complete_at_ == Instant{}) return std::nullopt;
  return complete_at_;
}

}  // namespace gfs::master
