// JobFeed: gives the records of a file, or the files that arrive in a directory, one by one to the workers of this
// process.
//
//   JobFeed feed(filesystem, "/queue", {.group = "workers"});
//   Job job = co_await feed.next();
//   ...
//   job.done();
//
// While jobs are quick, it fetches them in batches of about 200 ms of work. It renews the leases of all its jobs
// automatically. A job that no worker has started within a second is released to other consumers.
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
  // Releases the prefetched jobs to other consumers.
  void give_back();
  // Does the same, also with the jobs of a request that is still in flight. Do not call next() afterwards.
  void stop();
  // Completes when the master has recorded all results so far.
  Task<> report();
  // Releases all unsettled jobs to other consumers. Call it before destroying the feed, after cancelling other calls.
  Task<> leave();
  // As JobSource::note_failure(). It has no effect after stop(), because the end was then intended.
  void note_failure();

 private:
  Task<> fetch();
  Task<> maintain_leases();

  // Set once.
  Filesystem& filesystem_;
  Executor& executor_;
  const std::string path_;
  const GroupSettings settings_;

  // State.
  std::unique_ptr<JobSource> consumer_;  // after begin()
  std::deque<Job> waiting_;
  std::size_t fetched_ = 0;  // the size of the last batch
  Instant fetched_at_{};     // when that batch arrived
  bool maintaining_ = false;
  bool stopped_ = false;
  std::optional<SingleFlight<int>> fetching_;
  TaskGroup tasks_;
};

}  // namespace gfs::client
