// LogEnd: proves that a member of a group has forgotten neither log entries nor a vote.
//
//   DATA/log_end   an EndMarker: log epoch, master id, number of the vote, term and index of the last durable entry
//
// A marker of another epoch or id is void: an older program, `log repair` or a recovery has left it behind.
//
// Owned by Replica; lives on its loop.
#pragma once

#include "base/disk/end_marker.h"
#include "base/id.h"

namespace gfs::master {

class LogEnd {
 public:
  struct Position {
    std::uint64_t epoch = 0;
    MasterId self;
    std::uint64_t vote = 0;  // VoteFile::number()
    std::uint64_t term = 0, index = 0;
  };

  LogEnd(Executor& executor, Disk& disk) : marker_(executor, disk, "log_end", 500ms) {}

  // Returns zeros if there is no marker of this epoch.
  Task<Position> load(std::uint64_t epoch);
  // Fails with corrupt if the directory was further than `found`.
  Task<> check(Position found);

  // As in EndMarker.
  void advance(const Position& durable) { marker_.advance(numbers_of(durable)); }
  Task<> retract(Position kept) { return marker_.retract(numbers_of(kept)); }
  Task<> remove() { return marker_.remove(); }
  Task<> repair() { return marker_.repair(); }
  Task<> stop() { return marker_.stop(); }

 private:
  static EndMarker::Numbers numbers_of(const Position& at) {
    return {at.epoch, at.self.value, at.vote, at.term, at.index};
  }

  EndMarker marker_;
};

}  // namespace gfs::master
