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
  // A member of a group on a file has looked for records. If it finds none twice, the rest of the file has none.
  void note_look(const Key& key);
  // Returns false for a late copy of a request: the member has used higher job numbers since.
  bool note_first_number(const Key& key, ClientId member, std::uint64_t first);

  std::vector<Group> list();

  struct Activity {
    bool has_work = false, has_consumers = false;
    bool has_progressed = false;  // under this leader
    // Set if the group has consumers and work, but has finished no job for kStalledAfter or has no room for more.
    std::optional<Duration> stalled = {};
  };
  std::vector<std::pair<Key, Activity>> activities();
  // The jobs that a worker could have now or that have failed, as of the last call of activities().
  struct Waiting {
    std::uint64_t size = 0;  // files or bytes
    WallMs longest = 0;
  };
  Waiting waiting(const Key& key) const;
  // In the master's time; 0: no member has sent one to this leader.
  WallMs last_request(const Key& key) const;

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
    WallMs requested = 0;
    bool has_progressed = false;
    bus::RecordRange looked_at;  // from the frontier to the size
    Instant looked_since{};
    std::uint64_t no_records_to = 0;
  };

  WallMs now() const { return state_.time_at(executor_.now()); }
  // The master's time that corresponds to a time of the wall clock.
  WallMs master_time(WallMs shown) const;
  bool exists(const Key& key) const;
  void observe_all();
  void observe(const Key& key, bool has_work);
  void mark_size(const Key& key, const ConsumerGroup& group);
  std::optional<Duration> stalled_for(const Key& key, std::size_t under_way) const;
  // When the first of the files that wait for their first attempt arrived; `now` if there is none.
  WallMs first_arrival(const DirectoryGroup& group) const;
  Group describe(const Key& key, std::size_t under_way) const;
  Group describe(const Key& key, const ConsumerGroup& group) const;
  Group describe(const Key& key, const DirectoryGroup& group) const;

  const MasterState& state_;
  Executor& executor_;
  std::map<Key, Observed> observed_;
};

}  // namespace gfs::master
