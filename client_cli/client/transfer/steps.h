// Steps: the target of a copy, and the functions that send the bytes of files to it.
//
// Functions that return a Task run on the client's thread, and the others on the calling thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client_cli/client/transfer/host.h"
#include "client_cli/client/transfer/jobs.h"
#include "client_cli/client/transfer/target/target.h"
#include "client_cli/client/transfer/tree_planner.h"

namespace gfs::transfer {

struct Steps {
  std::function<std::unique_ptr<Target>(Filesystem&)> target;  // without a top
  bool replaces_links = false;                                 // a new link also replaces an entry that was not listed
  std::function<Task<Moved>(Filesystem&, ProgressSink&, Step)> send;

  // The following are optional.
  std::function<void(const std::string&)> open_directory;
  std::function<Task<>(Filesystem&, std::string from, std::string to)> directory_made;
  // Sends at most Filesystem::kStoredAtOnce files of at most Filesystem::kSmallFile bytes each.
  std::function<Task<Moved>(Filesystem&, ProgressSink&, std::vector<Step>)> send_small;
  std::function<void(const std::vector<const Step*>&)> expect;  // gets the files that are sent next, in their order
  Settle settle;                                                // after each group of files
  std::function<Result<>(const std::vector<std::string>&)> sync_directories;
  std::function<Result<Alias>(const Step&)> find_alias;  // see TreePlanner::Hooks
};

}  // namespace gfs::transfer
