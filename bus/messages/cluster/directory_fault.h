// What a daemon tells the masters about its own data directory.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Sent to every master, so that `health` can name the file.
struct ReportDirectoryFault {
  static constexpr std::string_view kind = "master.directory_fault";
  static constexpr Roles senders = kMaster | kChunkserver;
  using Reply = Done;
  std::string node;            // the sender's id; with keys, the node of its key counts instead
  std::string why;             // empty: the fault is repaired
  bool serves = false;         // false: the fault keeps the daemon from starting
  bool needs_entries = false;  // a master can replace the file once the log has grown
  bool of_backup = false;      // it is the directory of a master's continuous backup
  GFS_FIELDS(node, why, serves, needs_entries, of_backup);
};

}  // namespace gfs::bus
