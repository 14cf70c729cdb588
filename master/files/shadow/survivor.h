// Survivor: lets a master without a leader serve clients that accept stale replies, so that the last machine of a site
// still gives access to its files.
//
// Such a master does not know whether the last entries of its log are committed, although they may hold an acknowledged
// file or a revocation. It therefore answers from a view: a copy of the state with the whole log applied. The copy shares
// its pages with the state, is never written to disk, and is dropped when a leader appears.
//
// Owned by FilesPart; lives on its loop.
#pragma once

#include "master/files/services/stale_reads.h"
#include "master/log/consensus/raft_driver.h"

namespace gfs::master {

class Survivor {
 public:
  Survivor(bus::Endpoint& endpoint, const MasterState& state, const RecentLog& applied, const RaftDriver& group,
           bus::Keyring* keys);

  Task<> run();
  // Null while the group has a leader, or has just lost it. Valid until the next co_await.
  const MasterState* view() const { return is_leaderless() ? view_.get() : nullptr; }

 private:
  bool is_leaderless() const {
    return group_.raft().leader().value == 0 && !group_.raft().alone() && !group_.stopped();
  }
  Task<> build_view();
  std::int64_t behind_ms() const;

  Executor& executor_;
  const MasterState& state_;
  const RecentLog& applied_;
  const RaftDriver& group_;
  StaleReads reads_;

  std::unique_ptr<MasterState> view_;
  std::optional<Instant> led_;  // when this process last knew a leader
};

}  // namespace gfs::master
