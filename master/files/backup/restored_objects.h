// RestoredObjects: drops the descriptions of the objects whose content changed after the backup.
//
// One chunk of such an object has a stamp that is not older than the restored file (master/cluster/layout/change_stamp.h).
//
// Owned by ReplicaSearch; lives on its loop.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "master/log/journal/journal.h"

namespace gfs::master {

class RestoredObjects {
 public:
  RestoredObjects(const MasterState& state, Journal& journal, Executor& executor)
      : state_(state), journal_(journal), executor_(executor) {}

  // Finds the objects that may have changed. Further calls do nothing.
  Task<> collect();
  // Whether the stamp of this chunk is needed.
  bool has_chunk(ChunkHandle handle) const { return chunks_.contains(handle); }
  // `stamps` outlives the task. It can be repeated after a failure.
  Task<> drop_outdated(const std::map<ChunkHandle, std::int64_t>& stamps);

 private:
  struct File {
    InodeId inode;
    std::int64_t described_ns = 0;  // older stamps belong to an earlier content
  };

  const MasterState& state_;
  Journal& journal_;
  Executor& executor_;
  bool collected_ = false;
  std::vector<File> files_;
  std::set<ChunkHandle> chunks_;
};

}  // namespace gfs::master
