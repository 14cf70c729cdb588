// Copiers: the parts of a mirror that copy the contents of files other than logs, tied together. Owned by Run.
#pragma once

#include "client_cli/client/mirror/file_copy.h"
#include "client_cli/client/mirror/small_copy.h"

namespace gfs::mirror {

struct Copiers {
  Context& context;
  Staging staging{context};
  KeptVersions kept{context};
  OpenCopies open_copies{context, kept};
  DatabaseCopy databases{context, staging, kept};
  SmallCopy small{context, kept, open_copies};
  FileCopy files{context, staging, databases, kept, open_copies};
};

}  // namespace gfs::mirror
