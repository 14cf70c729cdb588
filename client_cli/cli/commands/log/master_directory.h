// Reads and repairs a master's directory on this machine, without a running master.
#pragma once

#include "master/log/recovery/directory_view.h"
#include "master/log/recovery/log_repair.h"

namespace gfs::cli {

// Errors: not_found, not_formatted, corrupt, read_only (no permission).
Result<master::DirectoryView> view_master_directory(const std::string& directory, master::VisitRecord visit = {});

// The state that a master would start with there, if its chunk size is the default.
struct DirectoryState {
  std::uint64_t index = 0;
  std::uint64_t hash = 0;  // equal states have equal hashes
  std::uint64_t files = 0, directories = 0, chunks = 0;
};
Result<DirectoryState> state_of_directory(const std::string& directory);

// Cuts the directory's log after the index, if `sure`; else only returns what that would do. Errors: in_use, those of
// plan_log_cut, and refused if checkpoints must be removed and `checkpoints_too` is not set.
Result<master::LogCut> cut_master_log(const std::string& directory, std::uint64_t at, bool checkpoints_too, bool sure);

}  // namespace gfs::cli
