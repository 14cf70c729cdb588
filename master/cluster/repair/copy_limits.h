// How many copies of chunks there may be at once, for repair and for balance together.
#pragma once

#include <algorithm>
#include <cstddef>
#include <set>
#include <vector>

#include "base/id.h"

namespace gfs::master {

struct CopyLimits {
  static constexpr std::size_t kPerServer = 2;  // into a server, and out of it
  static constexpr std::size_t kAtOnceLeast = 4, kAtOnceMost = 64;
  // In the whole cluster: as many as all servers that are up can take. Fewer copies could not use the bytes a second
  // that each server may take, as each copy has only a share of them.
  static constexpr std::size_t at_once(std::size_t servers_up) {
    return std::clamp(kPerServer * servers_up, kAtOnceLeast, kAtOnceMost);
  }
};

// The servers that have room for another copy now.
struct CopyRoom {
  std::size_t copies = 0;  // that can begin, in the whole cluster
  std::set<ServerId> targets, sources;

  // A copy of a chunk with these members could begin.
  bool fits(const std::vector<ServerId>& members) const {
    const auto among = [&](ServerId one) { return std::ranges::find(members, one) != members.end(); };
    return copies > 0 && std::ranges::any_of(members, [this](ServerId one) { return sources.contains(one); }) &&
           !std::ranges::all_of(targets, among);
  }
};

}  // namespace gfs::master
