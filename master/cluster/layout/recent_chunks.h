// RecentChunks: the chunks to which something has happened within a fixed time.
//
// Pure: time is an argument.
#pragma once

#include <map>

#include "base/id.h"
#include "base/time.h"

namespace gfs::master {

class RecentChunks {
 public:
  explicit RecentChunks(Duration kept) : kept_(kept) {}

  void note(ChunkHandle handle, Instant now) {
    if (now >= next_sweep_) {
      std::erase_if(until_, [now](const auto& one) { return one.second <= now; });
      next_sweep_ = now + kept_;
    }
    until_[handle] = now + kept_;
  }
  bool contains(ChunkHandle handle, Instant now) const {
    const auto found = until_.find(handle);
    return found != until_.end() && now < found->second;
  }

 private:
  const Duration kept_;
  std::map<ChunkHandle, Instant> until_;
  Instant next_sweep_{};
};

}  // namespace gfs::master
