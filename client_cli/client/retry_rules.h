// RetryRules: what a consumer does with a record of a queue that has failed.
//
// The record is redelivered after a delay that doubles with each attempt. After the last attempt it is appended to a
// dead-letter file instead, and then counts as done.
#pragma once

#include <cstdint>
#include <string>

#include "client_cli/client/job.h"
#include "client_cli/client/job_source.h"

namespace gfs::client {

struct RetryRules {
  static constexpr std::uint32_t kDefaultTries = 10;  // with a dead-letter file

  std::uint32_t max_tries = UINT32_MAX;
  std::string dead_letter;  // needed if the number of attempts is limited
  Duration delay = 1s;      // after the first attempt
  Duration max_delay = 5min;

  Duration delay_after(std::uint32_t tries) const;
  bool is_last(std::uint32_t tries) const { return tries >= max_tries; }
  bool is_last(const Job& job) const { return is_last(job.tries()); }
  // Whether the last attempt ended with the death of its consumer. The record must not be processed again.
  bool is_exhausted(const Job& job) const { return job.tries() > max_tries; }
};

// Appends the record of a job to a dead-letter file, and syncs it. The record is there once, even if another consumer
// has come this far with it and died.
Task<> append_dead_letter(Filesystem& filesystem, std::string path, Job job);
// The same for work that is not a Job. `id` must be the same in every attempt at that work.
Task<> append_dead_letter(Filesystem& filesystem, std::string path, ClientId id, Bytes record);

// invalid_argument: the dead-letter file could become a job of the group.
Result<> check_dead_letter(const std::string& directory, const GroupSettings& settings, const std::string& dead_letter);
// Makes the dead letters of a group on a directory jobs again, and returns how many. `dead_letter` may be empty.
Task<std::uint64_t> retry_dead_letters(Filesystem& filesystem, std::string directory, std::string group,
                                       std::string dead_letter);

}  // namespace gfs::client
