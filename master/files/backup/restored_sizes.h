// RestoredSizes: logs the sizes of the files that grew after the backup.
//
// Listings and the S3 gateway rely on the logged size. With the size of the backup, they would cut off the newest
// content. The mtimes stay (RestorePlanner::growth_op).
//
// Owned by confirm_epoch(); lives on its loop.
#pragma once

#include "master/cluster/layout/file_syncer.h"
#include "master/cluster/layout/planning/restore_planner.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class RestoredSizes {
 public:
  RestoredSizes(const MasterState& state, Journal& journal, RestorePlanner& restores, FileSyncer& syncer,
                Executor& executor)
      : state_(state), journal_(journal), restores_(restores), syncer_(syncer), executor_(executor) {}

  // The first call finds the files, and must follow the ReplicaSearch. Later calls occasionally retry those that could
  // not be synced.
  Task<> update();
  bool has_pending() const { return !restores_.grown_files().empty(); }

 private:
  Task<> collect();
  Task<> log_size(InodeId file);

  const MasterState& state_;
  Journal& journal_;
  RestorePlanner& restores_;
  FileSyncer& syncer_;
  Executor& executor_;
  bool collected_ = false;
  Instant next_attempt_{};
};

}  // namespace gfs::master
