// IndexedWrites: the unsynced writes to a SQLite database or its WAL on which the WAL index relies.
//
// A commit with synchronous=NORMAL and a partial checkpoint update the index without a sync. If their writes are lost, the
// index misleads every connection, including later ones. SQLite rebuilds it only after the last connection has closed.
//
// Pure. Owned by OpenFiles::Shared. `failures` is always the current value of File::failures().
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
  void note_written(HandleId handle, std::uint64_t failures) {
    writer_ = handle;
    written_ = failures;
  }
  // The sync of another handle may have begun before the last write.
  void note_synced(HandleId handle) {
    if (handle == writer_) indexed_.reset();
  }
  // A transaction or a checkpoint has ended.
  void note_indexed() {
    if (!indexed_) indexed_ = written_;
  }
  bool may_be_lost(std::uint64_t failures) const { return indexed_ && *indexed_ != failures; }

 private:
  HandleId writer_ = 0;                             // of the last write
  std::optional<std::uint64_t> written_, indexed_;  // the failures before such writes, if there are any
};

}  // namespace gfs::mount
