// Reads how far an SQLite database has committed, as its own files record it.
#pragma once

#include "client_cli/client/mirror/fetch/file_version.h"

namespace gfs::mirror {

struct DatabaseProgress {
  std::optional<std::uint32_t> log;  // rises by one when the write-ahead log starts over; nothing: there is no log
  std::uint64_t count = 0;           // the committed frames of that log, or else the change counter
  bool is_committed = true;          // no journal would roll the last change back

  // False if the two cannot be compared.
  bool is_ahead_of(const DatabaseProgress& other) const {
    if (log == other.log) return std::pair(count, is_committed) > std::pair(other.count, other.is_committed);
    return log && other.log && *log == *other.log + 1;
  }
};

// All other kinds of database have the same progress.
Task<DatabaseProgress> progress_of(Target& tree, FileVersion database);

}  // namespace gfs::mirror
