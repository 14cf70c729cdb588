// WaitingWriters: the clients that are waiting for a writable chunk, or have had no time to use it yet.
//
// After a snapshot, a writer needs about ten round trips and a copy of its chunk. If the next snapshot came sooner, the
// writer would start over forever. Schedules therefore yield to these writers, and so do jobs that freeze their files.
//
// Owned by Layout; lives on its loop.
#pragma once

#include <cstdint>
#include <map>

#include "base/runtime/executor.h"
#include "base/runtime/task.h"
#include "master/state/namespace/namespace.h"

namespace gfs::master {

class WaitingWriters {
 public:
  WaitingWriters(const Namespace& names, Executor& executor) : names_(names), executor_(executor) {}

  // Lives as long as a writer's request. Afterwards the writer gets as much time again, up to a limit, because whatever
  // made the request slow also delays the write.
  class Request {
   public:
    Request(WaitingWriters& writers, InodeId file);
    ~Request();
    Request(const Request&) = delete;
    Request& operator=(const Request&) = delete;

   private:
    WaitingWriters& writers_;
    const std::uint64_t number_;
    const Instant began_;
  };

  // Waits for a limited time until the present writers in a tree have had their turn. Later ones do not prolong the wait.
  Task<> yield_to(InodeId head);

 private:
  struct Turn {
    InodeId file;
    Instant end = Instant::max();
  };

  const Namespace& names_;
  Executor& executor_;

  std::map<std::uint64_t, Turn> turns_;  // by the number of the request
  std::uint64_t last_number_ = 0;
  Instant next_sweep_{};
};

}  // namespace gfs::master
