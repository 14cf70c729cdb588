// RestoreCheck: fails a transfer of several files that spans a restore of the masters. The writer of each file notices a
// loss only until that file is complete.
#pragma once

#include "client_cli/client/filesystem.h"

namespace gfs::transfer {

class RestoreCheck {
 public:
  // The first call notes the log epoch. Later calls fail with io_error if it has risen.
  Task<> run(client::Filesystem& filesystem);
  // 0 before the first call, and for masters that do not report it.
  std::uint64_t epoch() const { return epoch_; }

 private:
  std::uint64_t epoch_ = 0;
};

}  // namespace gfs::transfer
