// Transfers of many files: run_jobs() runs them concurrently, reports each failure, and computes totals.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client_cli/transfer/host.h"

namespace gfs::transfer {

inline constexpr std::size_t kInFlight = 16;  // transfers at a time

inline constexpr std::string_view kChangedWhileRead =
    "changed while it was read: what is stored may be neither the old nor the new one";

struct Moved {
  std::uint64_t bytes = 0;
  std::string doubt;  // why the copy may be unusable although it completed
  std::uint64_t files = 1;
  std::vector<Error> failures;  // the files that failed, in a job of several files
  std::string warning = {};     // follows the name of the file
};

struct FileJob {
  std::string name;  // for messages
  std::uint64_t size = 0;
  std::function<Task<Moved>(Filesystem&)> work;
};

struct JobsDone {
  std::uint64_t files = 0;
  std::uint64_t bytes = 0;
  std::uint64_t failed = 0;
  Code first_failure = Code::ok;
  std::uint64_t unavailable = 0;  // failures because the cluster was not available
  bool disk_full = false;         // on this machine

  void note_failure(Code code) {
    if (failed++ == 0) first_failure = code;
  }
  // Whether further jobs would fail, too, and are not tried.
  bool halted() const;
};

// Finishes a group of jobs on the calling thread, before they count as done. Returns the files for which that failed.
using Settle = std::function<std::vector<std::pair<std::string, Error>>()>;

// Adds to `done`. Fails only if it was interrupted. Stops after several failures because the cluster was not available,
// and when this machine's disk is full. `settle` is called after each group, also after an interruption.
Result<> run_jobs(Host& host, std::string_view verb, std::vector<FileJob> jobs, JobsDone& done,
                  const Settle& settle = {});

// Runs work(0) ... work(count - 1), started in this order, at most `limit` at a time. Done when all have ended.
Task<> for_each(std::size_t count, std::size_t limit, std::function<Task<>(std::size_t)> work);

// Fails a transfer of several files that spans a restore of the masters. The writer of each file notices a loss only until
// that file is complete.
class RestoreCheck {
 public:
  // The first call notes the log epoch. Later calls fail with io_error if it has risen.
  Task<> run(Filesystem& filesystem);
  // 0 before the first call, and for masters that do not report it.
  std::uint64_t epoch() const { return epoch_; }

 private:
  std::uint64_t epoch_ = 0;
};

}  // namespace gfs::transfer
