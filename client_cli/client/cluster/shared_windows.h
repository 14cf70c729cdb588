// SharedWindows: the state of flow control that all files of a client share (io/pace.h).
#pragma once

#include <cstdint>

#include "base/time.h"

namespace gfs::client {

struct SharedWindows {
  std::uint64_t spare = 0;  // the bytes that windows may still borrow on a long link
  struct Direction {
    std::uint64_t files = 0;  // with bytes in flight
    // Their network windows together, as last measured. A new file starts with its share of that.
    std::uint64_t measured = 0;
    Instant valid_until{};
    Instant quick_until{};  // the latest large piece crossed the network quickly
  };
  Direction reads = {}, writes = {};
};

}  // namespace gfs::client
