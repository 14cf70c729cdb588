// GroupMonitor: what operators see of consumer groups. It adds to the logged state what only the leader observes: the
// consumers, the age of a file's backlog, and the time without progress. A leader change resets these.
//
// Owned by QueueService; lives on its loop.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "base/runtime/executor.h"
#include "master/state/state.h"

namespace gfs::master {

class GroupMonitor {
 public:
  using Key = ConsumerGroups::Key;
  using Group = bus::ListGroups::Group;
  static constexpr Duration kStalledAfter = 10min;

  GroupMonitor(const MasterState& state, Executor& executor) : state_(state), executor_(executor) {}

  // The member counts as a consumer for at least this long.
  void note_member(const Key& key, ClientId member, Duration lasts);
  void note_left(const Key& key, ClientId member);
  void note_progress(const Key& key);
  // Returns false for a late copy of a request: the member has used higher job numbers since.
  bool note_first_number(const Key& key, ClientId member, std::uint64_t first);

  std::vector<Group> list();
  // Whether a group has consumers and work, but has finished no job for kStalledAfter or has no room for more.
  bool any_stalled();

 private:
  struct Member {
    Instant until{};
    std::uint64_t first = 0;
  };
  // The file had this size at this time.
  struct SizeMark {
    std::uint64_t size = 0;
    WallMs time = 0;
  };
  struct Observed {
    std::map<ClientId, Member> members;
    std::optional<Instant> busy_since;  // with consumers and work, and without progress
    std::deque<SizeMark> marks;
  };

  WallMs now() const { return state_.time_at(executor_.now()); }
  // The master's time that corresponds to a time of the wall clock.
  WallMs master_time(WallMs shown) const;
  bool exists(const Key& key) const;
  void observe_all();
  void observe(const Key& key, bool has_work);
  void mark_size(const Key& key, const ConsumerGroup& group);
  std::optional<Duration> stalled_for(const Key& key, std::size_t under_way) const;
  Group describe(const Key& key, std::size_t under_way) const;
  Group describe(const Key& key, const ConsumerGroup& group) const;
  Group describe(const Key& key, const DirectoryGroup& group) const;

  const MasterState& state_;
  Executor& executor_;
  std::map<Key, Observed> observed_;
};

}  // namespace gfs::master
