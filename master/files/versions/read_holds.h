// ReadHolds: the files of which clients are reading a whole version (bus::MountLook::kHold).
//
// Soft state, so that a read costs no log entry. A read without a hold fails if its file is deleted, but is never wrong.
//
// Owned by VersionService; lives on its loop.
#pragma once

#include <map>

#include "bus/messages/client/mount.h"

namespace gfs::master {

class ReadHolds {
 public:
  static constexpr std::size_t kMax = 1 << 16;
  using Key = std::pair<InodeId, std::uint64_t>;  // the file and the reader

  void hold(Key key, Instant now) {
    if (until_.size() < kMax || until_.contains(key))
      until_[key] = now + std::chrono::milliseconds(bus::MountLook::kReadMs);
  }
  void release(Key key) { until_.erase(key); }
  void forget_lapsed(Instant now) {
    std::erase_if(until_, [now](const auto& one) { return one.second <= now; });
  }
  const std::map<Key, Instant>& all() const { return until_; }

 private:
  std::map<Key, Instant> until_;
};

}  // namespace gfs::master
