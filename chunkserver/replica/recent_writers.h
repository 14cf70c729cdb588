// RecentWriters: counts the writers that have pushed bytes to this server recently. A period lasts half a second, and
// longer if fragments are rare, so that it sees each of the writers that take turns on a slow link or disk.
//
// Pure: time is an argument.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "base/id.h"
#include "base/time.h"

namespace gfs::chunkserver {

class RecentWriters {
 public:
  void note(ClientId client, ChunkHandle handle, Instant now) {
    if (now >= period_end_ + (++pushes_ < kPushesMin ? kExtensionMax : 0s)) {
      before_ = now < period_end_ + 2 * kExtensionMax ? writers_.size() : 0;
      writers_.clear();
      pushes_ = 0;
      period_end_ = now + kPeriod;
    }
    if (writers_.size() < kWritersMax) writers_.emplace(client, handle);
  }
  // At least one. The count stays when pushes stop, because the writers may be waiting for a disk.
  std::uint32_t count() const {
    return static_cast<std::uint32_t>(std::max({before_, writers_.size(), std::size_t{1}}));
  }

 private:
  static constexpr Duration kPeriod = 500ms, kExtensionMax = 3s;
  static constexpr std::size_t kWritersMax = 4096, kPushesMin = 16;

  std::set<std::pair<ClientId, ChunkHandle>> writers_;
  std::size_t before_ = 0, pushes_ = 0;
  Instant period_end_{};
};

}  // namespace gfs::chunkserver
