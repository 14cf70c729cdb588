// Runs a shell command for each job of a queue, or prints the jobs if there is no command.
//
// Exit status 0 acknowledges the job. Otherwise it is redelivered after a delay. If its last attempt fails, it is
// appended to the dead-letter file and acknowledged.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "client_cli/cli/session/service.h"
#include "client_cli/cli/session/session.h"
#include "client_cli/client/job_feed.h"
#include "client_cli/client/retry_rules.h"

namespace gfs::cli {

struct JobOptions {
  std::string path;
  client::GroupSettings group;
  std::string command;
  client::RetryRules retries;
  std::size_t workers = 1;           // concurrent commands
  std::uint64_t count = UINT64_MAX;  // end after this many records are done
  bool length_prefixed = false;
  std::optional<Duration> timeout = {};  // of one command
  bool with_content = false;             // the command reads the job's file
};

// Whether a worker waits after this error, instead of exiting.
bool awaits_master(const Error& error);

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
  void work();
  // Repeats the call for as long as the master is unavailable.
  template <class T>
  Result<T> wait_for_master(std::function<Task<T>(Filesystem&)> call);
  void attempt(client::Job& job);
  // Copies the job's file to an unnamed local one, so that the command starts only with a whole version.
  using Spool = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;
  Result<Spool> spool(const client::Job& job);
  // Returns the exit status of the command. Without `content`, it reads the job's record.
  Result<int> execute(client::Job& job, std::FILE* content = nullptr);
  Result<> print(client::Job& job);
  void settle(client::Job& job, Result<int> exit_code);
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
  std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t working_ = 0;    // workers that have not ended
  std::uint64_t claimed_ = 0;  // records that are done or in progress
  std::optional<Error> error_;
  std::atomic<bool> master_unavailable_ = false;  // the master does not answer
};

}  // namespace gfs::cli
