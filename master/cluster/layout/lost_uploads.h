// Uploads that a restore has left unfinished. They can never be finished with their chunks.
//
// Such a file may have been complete in the lost part of the log, and a client may have opened it then. That client must
// not take the part that the backup has for the whole file.
//
// Pure.
#pragma once

#include "base/mutant.h"
#include "master/state/epoch.h"
#include "master/state/state.h"

namespace gfs::master {

inline Result<> check_not_lost_upload(const MasterState& state, InodeId file) {
  if (file > inodes_of(state.epoch()) || !state.names().is_unfinished(file) || MUTANT("upload_outlives_epoch"))
    return {};
  return fail(Code::not_found, "file {}: the master was restored to a time when this file was still being written",
              file);
}

}  // namespace gfs::master
