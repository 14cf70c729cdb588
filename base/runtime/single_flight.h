// SingleFlight: callers that need the same result at the same time share one run of the work.
//
// The work belongs to the SingleFlight: the caller that started it may be cancelled, and the others still get the
// result. One thread.
#pragma once

#include <cstddef>
#include <map>
#include <utility>

#include "base/runtime/task_group.h"
#include "base/runtime/wait_list.h"

namespace gfs {

template <class Key, class T = void>
class SingleFlight {
 public:
  struct Joined {
    Task<T> landing;
    bool own;  // `work` itself runs; if not, it may fail with the deadline of another caller, before that of this one
  };

  // The result of `work`, or of the run already in progress for this key (then `work` never starts).
  Joined join(Key key, Task<T> work) {
    auto [flight, first] = waiting_.try_emplace(key);
    Future<T> future = flight->second.wait();
    if (first) {
      auto tell = [this, key](Result<T> result) {
        WaitList<T> landed = std::move(waiting_.extract(key).mapped());
        landed.tell(std::move(result));
      };
      group_.template spawn<T>(std::move(work), std::move(tell));
    }
    return {wait(std::move(future)), first};
  }

  bool flies(const Key& key) const { return waiting_.contains(key); }
  // Whether work is in progress for any key from `first` to `last`.
  bool flies_between(const Key& first, const Key& last) const {
    auto flight = waiting_.lower_bound(first);
    return flight != waiting_.end() && !(last < flight->first);
  }
  std::size_t size() const { return waiting_.size(); }

 private:
  static Task<T> wait(Future<T> future) { co_return co_await std::move(future); }

  std::map<Key, WaitList<T>> waiting_;
  TaskGroup group_;
};

}  // namespace gfs
