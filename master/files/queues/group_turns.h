// GroupTurns: wakes the idle members of each consumer group one at a time (bus::WaitForTurn).
//
// In a group on a directory, a member gets the turn when there is a job to take. In a group on a file, one member always
// has it, and waits for the file to grow. The member that has waited for the shortest time comes first: it is the most
// likely one to be alive, and can report its latest job in the same request.
//
// Nothing here is logged. Owned by QueueService; lives on its loop.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/runtime/scoped_timer.h"
#include "base/runtime/task_group.h"
#include "master/state/state.h"

namespace gfs::master {

class GroupTurns {
 public:
  using Key = ConsumerGroups::Key;

  GroupTurns(const MasterState& state, Executor& executor) : state_(state), executor_(executor) {}

  // Returns false if it is not the member's turn by `until`. overloaded: too many members wait.
  Task<bool> wait(Key key, ClientId member, Instant until);
  // Gives the member the turn until then, unless another one has it.
  bool claim(const Key& key, ClientId member, Instant until);
  // The member has taken work, so it no longer looks for more.
  void pass_on(const Key& key, ClientId member);
  void leave(const Key& key, ClientId member);
  // Call this when the state has changed.
  void update();

 private:
  struct Waiter {
    ClientId member;
    Promise<void> woken;
  };
  struct Line {
    std::vector<Waiter> waiters;
    ClientId holder;
    Instant held_until{};
    Instant timer_at = Instant::max();
    std::optional<ScopedTimer> timer;
  };

  void dispatch(const Key& key, Line& line);
  // When a member will have something to do.
  Instant next_due(const Key& key, Instant now) const;

  const MasterState& state_;
  Executor& executor_;
  std::map<Key, Line> lines_;
};

}  // namespace gfs::master
