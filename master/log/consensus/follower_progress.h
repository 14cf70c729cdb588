// FollowerProgress: the leader's view of which other masters answer, and which of them keep up with the log.
//
// Owned by RaftDriver; lives on its loop.
#pragma once

#include <map>
#include <utility>

#include "base/runtime/executor.h"
#include "master/log/consensus/catch_up.h"
#include "master/log/consensus/raft/raft.h"
#include "master/log/consensus/raft/timing.h"

namespace gfs::master {

enum class DiskFill : std::uint8_t { enough, nearly_full, full };

class FollowerProgress {
 public:
  FollowerProgress(Executor& executor, const raft::Raft& raft, const raft::Timing& timing, Duration election_max)
      : executor_(executor), raft_(raft), timing_(timing), election_max_(election_max) {}

  // Records the current position of each follower. Forgets all of them if this master is not the leader.
  void observe();
  // Records how many chunkservers a follower hears from.
  void note_servers(MasterId master, std::uint32_t servers);
  // A master with a full disk keeps up only until its preallocated log space ends, so it is not useful.
  void note_fill(MasterId master, DiskFill fill);
  void forget(MasterId master) { followers_.erase(master); }

  // Whether the master answered this leader lately.
  bool answers(MasterId master) const;
  // It answers, and takes entries as fast as they come. Only such a master can stand in for another.
  bool keeps_up(MasterId master) const;
  // For a learner: it keeps up, and has reached the end of the log.
  bool caught_up(MasterId master) const;
  // A voter answers and does not keep up, or a learner makes no progress.
  bool any_lagging() const;
  // Voters that keep up, this one among them, and how many of those may fail before nothing can be committed.
  std::size_t useful(MasterId without = {}) const;
  std::size_t spare() const;
  bool others_suffice() const { return useful(raft_.self()) >= raft_.members().majority(); }
  // A master that does not answer counts as having enough space.
  DiskFill fill_of(MasterId master) const;
  // No majority can be formed without a voter whose disk is full.
  bool short_of_space() const;
  // The voter that lacks least; 0: there is none that answers.
  MasterId best_heir() const;
  // Returns a voter that has caught up and hears from more chunkservers than this, and their number. 0: there is none.
  std::pair<MasterId, std::uint32_t> hearing_more_than(std::uint32_t servers) const;

  // How long a master may be silent, and how far it may lag, on the present disks and links.
  Duration answer_window() const;
  Duration lag_max() const;

 private:
  struct Follower {
    CatchUp log;
    std::uint32_t servers = 0;
    DiskFill fill = DiskFill::enough;
  };

  Instant now() const { return executor_.now(); }

  Executor& executor_;
  const raft::Raft& raft_;
  const raft::Timing& timing_;
  const Duration election_max_;
  std::map<MasterId, Follower> followers_;
  DiskFill fill_here_ = DiskFill::enough;
};

}  // namespace gfs::master
