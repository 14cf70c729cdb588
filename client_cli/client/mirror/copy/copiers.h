// Copiers: the parts of a mirror that copy the contents of files other than logs, tied together. Owned by Run.
#pragma once

#include "client_cli/client/mirror/copy/file_copy.h"
#include "client_cli/client/mirror/copy/small_copy.h"

namespace gfs::mirror {

struct Copiers {
  Context& context;
  Staging staging{context};
  OpenCopies open_copies{context};
  DatabaseCopy databases{context, staging};
  SmallCopy small{context, open_copies};
  FileCopy files{context, staging, databases, open_copies};
};

}  // namespace gfs::mirror
