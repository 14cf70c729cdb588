// IndexedWrites: the unsynced writes to a SQLite database or its WAL on which the WAL index relies.
//
// A commit with synchronous=NORMAL and a partial checkpoint update the index without a sync. If their writes are lost, the
// index misleads every connection, including later ones. SQLite rebuilds it only after the last connection has closed.
//
// Pure. Owned by File. `failures` is always the current value of File::failures().
#pragma once

#include <optional>

#include "client_cli/mount/requests.h"

namespace gfs::mount {

class IndexedWrites {
 public:
  // Precedes a write or a sync. If that call fails, SQLite does not index the writes of this handle's transaction.
  void note_call(HandleId handle) {
    if (handle == writer_) written_.reset();
  }
  void note_written(HandleId handle, std::uint64_t failures, std::uint64_t size) {
    writer_ = handle;
    size_ = size;
    written_ = failures;
  }
  // All writes are synced, or all handles are released.
  void clear() { *this = {}; }
  // A transaction or a checkpoint has ended.
  void note_indexed() {
    if (!indexed_) indexed_ = written_;
  }
  bool may_be_lost(std::uint64_t failures) const { return indexed_ && *indexed_ != failures; }
  // The kernel answers a read beyond the end itself, and SQLite takes that for zeros. So a loss must not shorten the file.
  std::uint64_t size_min(std::uint64_t failures) const { return may_be_lost(failures) ? size_ : 0; }

 private:
  HandleId writer_ = 0;                             // of the last write
  std::uint64_t size_ = 0;                          // of the file after it
  std::optional<std::uint64_t> written_, indexed_;  // the failures before such writes, if there are any
};

}  // namespace gfs::mount
