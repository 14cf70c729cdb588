// LocatedChunks: the chunks whose locations were recently sent to readers.
//
// A client caches a location for kKept (client::Settings::layout_age). The replicas stay readable for that time, even
// if the file is removed and a full disk needs the space. The location of an unreferenced chunk is never sent, so the
// delay cannot be extended.
//
// Entries expire cheaply in two generations. A generation that overflows is treated as containing every chunk.
// Pure: `now` is an argument. Owned by GarbageCollector.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>

#include "base/id.h"
#include "base/time.h"

namespace gfs::master {

class LocatedChunks {
 public:
  static constexpr Duration kKept = 30s;
  static constexpr std::size_t kMax = 65536;  // of each generation

  // An earlier leader may have told readers of any chunk up to `inherited`.
  LocatedChunks(Instant started, ChunkHandle inherited) : begun_(started) { before_.up_to = inherited; }

  void note(ChunkHandle handle, Instant now) {
    if (now >= begun_ + kKept) {
      before_ = now < begun_ + 2 * kKept ? std::move(latest_) : Generation();
      latest_ = {};
      begun_ = now;
    }
    if (latest_.chunks.size() < kMax) {
      latest_.chunks.insert(handle);
    } else {
      latest_.up_to = ChunkHandle{UINT64_MAX};
    }
  }
  // True for at least kKept after note().
  bool contains(ChunkHandle handle, Instant now) const {
    return (now < begun_ + 2 * kKept && latest_.has(handle)) || (now < begun_ + kKept && before_.has(handle));
  }

 private:
  struct Generation {
    std::set<ChunkHandle> chunks;
    ChunkHandle up_to;  // all handles up to this value are included as well
    bool has(ChunkHandle handle) const { return handle <= up_to || chunks.contains(handle); }
  };

  Instant begun_;
  Generation latest_, before_;
};

}  // namespace gfs::master
