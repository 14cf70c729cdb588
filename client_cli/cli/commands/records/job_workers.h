// Delivers each job of a queue to a command or a receiver, or prints the jobs if there is neither.
//
// A job that its target does not acknowledge is redelivered after a delay. If its last attempt fails, it is appended to
// the dead-letter file and acknowledged.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "client_cli/cli/commands/delivery/delivery_target.h"
#include "client_cli/cli/session/service.h"
#include "client_cli/cli/session/session.h"
#include "client_cli/client/cluster/outage_notice.h"
#include "client_cli/client/job_feed.h"

namespace gfs::cli {

struct JobOptions {
  std::string path;
  client::GroupSettings group;
  DeliveryOptions delivery;
  std::size_t workers = 1;           // concurrent attempts
  std::uint64_t count = UINT64_MAX;  // end after this many records are done
  bool length_prefixed = false;
  bool with_content = false;  // the command reads the job's file
};

// Whether a worker waits after this error, instead of exiting.
bool awaits_master(const Error& error);
// Whether health should report a consumer that ends with this error. A signal or a pipe into `head` is a clean stop.
bool is_worker_failure(Session& session, const Error& error);

class JobWorkers {
 public:
  JobWorkers(Session& session, Service& service, JobOptions options)
      : session_(session), service_(service), options_(std::move(options)) {}

  // Runs until `count` records are done, an error occurs, or it is interrupted (cancelled). It then waits for the
  // running commands, and immediately releases all other records to other consumers.
  Result<> run();

 private:
  Task<> open_queue(Filesystem& filesystem);
  Task<> check_dead_letter(Filesystem& filesystem);
  void run_workers();
  // Prints the jobs if `target` is null.
  void work(DeliveryTarget* target);
  // Repeats the call for as long as the master is unavailable.
  template <class T>
  Result<T> wait_for_master(std::function<Task<T>(Filesystem&)> call);
  void attempt(DeliveryTarget& target, client::Job& job);
  // Copies the job's file to an unnamed local one, so that the command starts only with a whole version.
  using Spool = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;
  Result<Spool> spool(const client::Job& job);
  // Returns whether the target has acknowledged the job. Without `content`, it gets the job's record.
  Result<bool> deliver(DeliveryTarget& target, client::Job& job, std::FILE* content = nullptr);
  Result<> print(client::Job& job);
  void settle(client::Job& job, Result<bool> acknowledged);
  // Appends a record whose last attempt has failed to the dead-letter file.
  Result<> set_aside(client::Job& job);
  void on_client(std::function<void()> call);
  // Whether a worker may take another record, as far as `count` is concerned.
  bool claim();
  void stop(Error error);

  // Set once.
  Session& session_;
  Service& service_;
  const JobOptions options_;

  // State. The feed lives on the client's thread.
  std::unique_ptr<client::JobFeed> feed_;
  std::vector<std::unique_ptr<DeliveryTarget>> targets_;  // one for each worker
  ClusterId cluster_;                                     // known once the queue is open
  std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t working_ = 0;    // workers that have not ended
  std::uint64_t claimed_ = 0;  // records that are done or in progress
  std::optional<Error> error_;
  client::OutageNotice outage_;
};

}  // namespace gfs::cli
