// Small files of this machine, stored many at a time.
#pragma once

#include <vector>

#include "client_cli/client/transfer/step.h"
#include "client_cli/client/transfer/transfer.h"

namespace gfs::transfer {

struct SmallSource {
  Filesystem::SmallFile file;
  std::string doubt;  // set if the file changed while it was read
};
// Reads the whole file `step.from`, which was small when it was listed.
Result<SmallSource> read_small(const Step& step, bool replace);

// Uploads at most Filesystem::kStoredAtOnce files that were small when they were listed. A file counts as failed if it
// cannot be read or stored, or changes while it is read.
Task<Moved> upload_small(Target& target, ProgressSink& progress, std::vector<Step> steps, bool replace);

}  // namespace gfs::transfer
