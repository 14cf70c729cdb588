// JobFeed: gives the records of a file, or the files that arrive in a directory, one by one to the workers of this
// process.
//
//   JobFeed feed(filesystem, "/queue", {.group = "workers"});
//   Job job = co_await feed.next();
//   ...
//   job.done();
//
// While jobs are quick it takes several at a time from the master, as many as are worked off in a fifth of a second. It
// renews the leases of all its jobs by itself. What no worker has begun after a second goes to other consumers.
//
// Used on the Filesystem's thread. The Filesystem outlives it, and it outlives its jobs.
#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "base/runtime/single_flight.h"
#include "client_cli/client/group_consumer.h"

namespace gfs::client {

class JobFeed {
 public:
  JobFeed(Filesystem& filesystem, std::string path, GroupSettings settings);

  // Finds out what the path names. For a directory, it creates the group. next() does so, too.
  Task<> begin();
  // Waits for the next job. Errors: those of GroupConsumer::jobs().
  Task<Job> next();
  // Other consumers get the jobs that next() has not given yet.
  void give_back();
  // Does the same, also with the jobs of a request that is still in flight. Do not call next() afterwards.
  void stop();
  // Done when the master knows what became of the jobs so far.
  Task<> report();
  // Before the feed ends: other consumers get at once what is not settled. Cancel other calls first.
  Task<> leave();

 private:
  Task<> fetch();
  Task<> keep();

  // Set once.
  Filesystem& filesystem_;
  Executor& executor_;
  const std::string path_;
  const GroupSettings settings_;

  // State.
  std::unique_ptr<JobSource> consumer_;  // after begin()
  std::deque<Job> waiting_;
  std::size_t fetched_ = 0;  // jobs that came together the last time
  Instant since_{};          // and when
  bool kept_ = false;
  bool stopped_ = false;
  std::optional<SingleFlight<int>> fetching_;
  TaskGroup tasks_;
};

}  // namespace gfs::client
