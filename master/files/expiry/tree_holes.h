// TreeHoles: the bytes that the usage of a tree includes, although its files do not store them.
//
// New holes must be noted at once, because they would displace files. Holes that have gone only delay expiry, and
// refresh_some() finds them.
//
// Pure. Owned by ExpiryQueue.
#pragma once

#include <map>

#include "master/state/state.h"

namespace gfs::master {

class TreeHoles {
 public:
  TreeHoles(const MasterState& state, InodeId holder) : state_(state), holder_(holder) {}

  void note(InodeId file);
  void refresh_some();
  std::uint64_t bytes() const { return bytes_; }

 private:
  std::uint64_t measure(InodeId file) const;

  const MasterState& state_;
  const InodeId holder_;
  std::map<InodeId, std::uint64_t> sparse_;
  std::uint64_t bytes_ = 0;
  InodeId refreshed_;
};

}  // namespace gfs::master
