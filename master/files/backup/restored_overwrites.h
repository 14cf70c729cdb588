// RestoredOverwrites: logs a change for each file that was overwritten in place after the backup.
//
// Such a file was being rewritten at the time of the backup, or has a chunk with a later stamp (OverwriteStamper). Without
// the change, expiry, consumer groups and every program that compares mtimes would take it for its earlier content.
//
// Owned by ReplicaSearch; lives on its loop.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "master/log/journal/journal.h"

namespace gfs::master {

// Commits a SetSizeOp for writes of the lost log, and names the file if its job may get a second result.
Task<> commit_lost_write(const MasterState& state, Journal& journal, SetSizeOp op);

class RestoredOverwrites {
 public:
  RestoredOverwrites(const MasterState& state, Journal& journal) : state_(state), journal_(journal) {}

  // Notes the files that were being rewritten, before their writers can close them. Further calls do nothing.
  void collect();
  // `stamps` outlives the task. It can be repeated after a failure.
  Task<> log_changes(const std::map<ChunkHandle, std::int64_t>& stamps);

 private:
  const MasterState& state_;
  Journal& journal_;
  std::optional<std::set<InodeId>> files_;
};

}  // namespace gfs::master
