// Reads from the files of an SQLite database how far it has committed. Times cannot tell that: a commit may only remove
// the journal, and a mount sets the mtime a moment after fdatasync().
#pragma once

#include <cstdint>
#include <optional>

#include "client_cli/client/transfer/target/target.h"

namespace gfs::mirror {

struct DatabaseProgress {
  std::optional<std::uint32_t> log;  // rises by one when the write-ahead log starts over; nothing: there is no log
  std::uint64_t count = 0;           // the committed frames of that log, or else the change counter

  // False if the two cannot be compared.
  bool is_ahead_of(const DatabaseProgress& other) const {
    if (log == other.log) return count > other.count;
    return log && other.log && *log == *other.log + 1;
  }
};

// `journal` and `log` are null if there are none. Returns nothing for any other kind of file.
Task<std::optional<DatabaseProgress>> progress_of(transfer::Content& main, transfer::Content* journal,
                                                  transfer::Content* log);

}  // namespace gfs::mirror
