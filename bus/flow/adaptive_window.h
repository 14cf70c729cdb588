// AdaptiveWindow: how many bytes may be in flight so that each piece completes within a target time.
//
// By Little's law, a piece that took `took` with `volume` bytes in flight shows a rate of volume / took. The window
// moves towards what that rate carries in the target time. All senders that share a bottleneck do the same, so its
// queue stays that long however many they are. The window at most quadruples with each round trip, and one piece at
// most halves it.
//
// Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"

namespace gfs::bus {

class AdaptiveWindow {
 public:
  static constexpr std::uint64_t kLeast = 32 << 10;

  struct Sample {
    std::uint64_t size = 0;
    std::uint64_t volume = 0;  // all bytes in flight when the piece started, including itself
    Duration took{};

    std::uint64_t carried_in(Duration time) const {
      return static_cast<std::uint64_t>(static_cast<double>(volume) * to_seconds(time) /
                                        to_seconds(std::max<Duration>(took, 1us)));
    }
  };

  AdaptiveWindow(std::uint64_t first, std::uint64_t most) : most_(most), size_(std::clamp(first, kLeast, most)) {}

  std::uint64_t size() const { return size_; }

  // `pipeline` bytes are needed to keep the path busy, however long they take. A quarter of them is always added, which
  // makes the senders' shares converge.
  void note(const Sample& sample, Duration target, std::uint64_t pipeline = 0) {
    const std::uint64_t wanted =
        std::clamp(std::max(sample.carried_in(target) + pipeline / 4, pipeline), kLeast, most_);
    if (wanted > size_) {
      size_ = std::min(wanted, size_ + 3 * sample.size);
    } else if (sample.took > target) {
      size_ = std::max(wanted, size_ / 2);
    }
  }

 private:
  std::uint64_t most_;
  std::uint64_t size_;
};

}  // namespace gfs::bus
