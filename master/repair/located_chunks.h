// LocatedChunks: the chunks whose places readers were told lately.
//
// A client uses what it knows of a chunk's place for kKept (client::Settings::layout_age). Until then the replicas stay
// readable, even if the file was removed meanwhile and a full disk needs the space. Nobody is told of a chunk that no
// file has any more, so none stays longer because of this.
//
// Two generations, so that forgetting costs nothing. One that has no room for more counts as if it had every chunk.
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
    ChunkHandle up_to;  // all of these count as well
    bool has(ChunkHandle handle) const { return handle <= up_to || chunks.contains(handle); }
  };

  Instant begun_;
  Generation latest_, before_;
};

}  // namespace gfs::master
