// Gives each job of a queue to a shell command, and settles it by the command's exit code. Without a command, it prints them.
//
// 0: the record is done. Otherwise it comes again after a pause, until the last try has failed: then it is appended to
// another file, and counts as done.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "client_cli/cli/session/session.h"
#include "client_cli/client/job_feed.h"
#include "client_cli/client/retry_rules.h"

namespace gfs::cli {

struct JobOptions {
  std::string path;
  client::GroupSettings group;
  std::string command;
  client::RetryRules retries;
  std::size_t workers = 1;           // commands at the same time
  std::uint64_t count = UINT64_MAX;  // end after this many records are done
  bool length_prefixed = false;
  std::optional<Duration> timeout = {};  // of one command
};

class JobWorkers {
 public:
  JobWorkers(Session& session, JobOptions options) : session_(session), options_(std::move(options)) {}

  // Until `count` records are done, an error, or an interruption (cancelled). The commands that run then are finished;
  // all other records go to other consumers at once.
  Result<> run();

 private:
  void work();
  Result<client::Job> next();
  // Returns the exit status of the command.
  Result<int> execute(client::Job& job);
  Result<> print(client::Job& job);
  void settle(client::Job& job, Result<int> exit_code);
  // The record has failed too often.
  Result<> set_aside(client::Job& job);
  void on_client(std::function<void()> call);
  // Whether a worker may take another record, as far as `count` is concerned.
  bool claim();
  void stop(Error error);

  // Set once.
  Session& session_;
  const JobOptions options_;

  // State. The feed lives on the client's thread.
  std::unique_ptr<client::JobFeed> feed_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t working_ = 0;    // workers that have not ended
  std::uint64_t claimed_ = 0;  // records that are done or in work
  std::optional<Error> error_;
  std::atomic<bool> away_ = false;  // the master does not answer
};

}  // namespace gfs::cli
