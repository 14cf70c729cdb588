// UnsyncedChunks: the chunks that a file's unsynced bytes went to. A restored master may not know them. Their servers
// would still sync them, but the bytes would be in no file.
//
// Owned by File; one thread.
#pragma once

#include <set>
#include <utility>

#include "client_cli/mount/files/services.h"

namespace gfs::mount {

class UnsyncedChunks {
 public:
  UnsyncedChunks(Services& services, const Node& node)
      : services_(services), node_(node), epoch_(bus::epoch_of(node.stamp)) {}

  void note(std::uint32_t index, ChunkHandle handle) {
    if (handle.value != 0) chunks_.emplace(index, handle);
  }
  void clear() { chunks_.clear(); }
  // Asks the master only if the file's record is from a new epoch of the log. io_error: the file lacks one of the chunks.
  Task<> check();

 private:
  // Set once.
  Services& services_;
  const Node& node_;

  // State.
  std::uint64_t epoch_;  // at the last check
  std::set<std::pair<std::uint32_t, ChunkHandle>> chunks_;
};

}  // namespace gfs::mount
