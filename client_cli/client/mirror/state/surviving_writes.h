// Recognizes the files of a restored source that were written in place after its backup. `restored_ms` is that of
// bus::ListCursors::Reply.
#pragma once

#include "base/restored_order.h"
#include "client_cli/client/mirror/state/names.h"

namespace gfs::mirror {

// The attribute of the source directory that has `restored_ms`, and the furthest positions of the mirrors fetched since.
inline const std::string kFetchesKey = "gfs.fetches";

// Whether the copy of such a file is the version that the backup had.
inline bool predates_writes(const Entry& copy, const Entry& present, WallMs restored_ms) {
  const WallMs mtime = present.attributes.mtime_ms;
  return RestoredOrder(restored_ms).is_of_lost_log(present.written_ms) && !copy.incomplete && !copy.log &&
         !present.log && (copy.has_mtime(mtime) || copy.has_mtime(mtime - bus::kLostOverwriteMs));
}

}  // namespace gfs::mirror
