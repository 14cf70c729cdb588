// DirectoryConsumer: one of several consumers that share the files that arrive below a directory.
//
//   DirectoryConsumer consumer(filesystem, "/inbox", {.group = "thumbnails", .match = "*.jpg"});
//   for (Job& job : co_await consumer.jobs()) {
//     ...                                   // process job.path
//     job.done();
//   }
//
// The master decides which files are jobs (docs/reference/jobs.md). The bytes of a job are its path, too. The consumer
// follows the directory if it is renamed, and fails with not_found if it is removed.
//
// Used on the Filesystem's thread. One call of begin(), jobs() and leave() at a time. The Filesystem outlives it.
#pragma once

#include <string>
#include <vector>

#include "client_cli/client/job_source.h"

namespace gfs::client {

class DirectoryConsumer final : public JobSource {
 public:
  DirectoryConsumer(Filesystem& filesystem, std::string path, GroupSettings settings)
      : JobSource(filesystem, std::move(path), std::move(settings)) {}
  DirectoryConsumer(const DirectoryConsumer&) = delete;
  DirectoryConsumer& operator=(const DirectoryConsumer&) = delete;
  ~DirectoryConsumer() override { tasks().cancel(); }

  // Creates the group if it does not exist. jobs() does so, too.
  Task<> begin();
  Task<> leave() override;

 private:
  Task<std::vector<Job>> take_jobs(std::size_t most) override;
  Task<> send_report() override;
  Task<bus::TakeFiles::Reply> ask(std::size_t count);
  std::vector<Job> accept(const bus::TakeFiles::Reply& reply);
  void warn_of(const bus::TakeFiles& ask, const bus::TakeFiles::Reply& reply);

  InodeId directory_;  // after begin()
  std::uint64_t next_number_ = 1;
  bool taking_ = false;          // the master may have leased jobs whose reply has not arrived
  bool more_ = true;             // the master had another job at the latest request
  std::uint64_t warned_of_ = 0;  // files that the group leaves out
  Semaphore turn_{1};
};

}  // namespace gfs::client
