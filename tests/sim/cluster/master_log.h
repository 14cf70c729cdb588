// The log of the masters from its first entry on, read from their disks and not through the masters.
//
// No disk has all of it: segments go after a checkpoint, and a master that lagged behind began with a checkpoint of
// another one. What is known to be committed is the same wherever it is; the end is that of the most recent log.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/id.h"
#include "master/log/journal/log_reader.h"
#include "tests/sim/environment/sim_disk.h"

namespace gfs::sim {

using LogRecords = std::vector<master::LogRecord>;

// The log on one master's disk, with what was committed and has been removed since. Make it before the master's first
// start.
class KeptLog {
 public:
  explicit KeptLog(SimDisk& disk);
  KeptLog(const KeptLog&) = delete;
  KeptLog& operator=(const KeptLog&) = delete;

  const SimDisk& disk() const { return disk_; }
  const LogRecords& removed() const { return removed_; }
  // Without those that cannot be read, which the master reports itself when it starts.
  LogRecords present() const;

 private:
  void note_removal(const std::string& path);

  const SimDisk& disk_;
  LogRecords removed_;
};

struct MasterLogs {
  std::vector<const KeptLog*> members;
  std::vector<const KeptLog*> lost;  // of masters that were replaced
};

struct WholeLog {
  LogRecords records;  // in order
  std::string wrong;   // two disks differ in a committed entry, or none has it; empty: nothing
};
WholeLog whole_log(const MasterLogs& logs);
LogRecords master_log(const MasterLogs& logs);

using LogIndex = std::map<RequestId, std::uint64_t>;
// The index at which each request was first logged.
LogIndex log_index_of(const MasterLogs& logs);

}  // namespace gfs::sim
