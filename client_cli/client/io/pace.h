// Pace: an adaptive window for the bytes of a file in flight, which keeps the queueing delay to about a second.
//
// A fast connection always has `most` bytes in flight. If a piece takes longer than a second, the window shrinks to the
// amount that was transferred in a second, which may be small on a shared link. While pieces complete quickly, the
// window grows by the size of each piece, and so doubles with each round trip.
//
// Over a long link, `most` may be less than the bandwidth-delay product. The window then grows to what the connection
// carries while one piece completes its round trips, up to three times `most`. It borrows the difference from a budget
// that all files of the client share, and returns it when no bytes are in flight.
//
// Pure. Owned by OpenFile; one thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/time.h"
#include "client_cli/client/cluster/fragments.h"

namespace gfs::client {

class Pace {
 public:
  static constexpr Duration kSlow = 1s;

  static constexpr std::uint64_t kGrowthMax = 3;

  // `spare`, the shared budget, outlives the pace.
  Pace(std::uint64_t most, std::uint64_t& spare) : most_(most), spare_(spare), window_(most) {}
  Pace(const Pace&) = delete;
  Pace& operator=(const Pace&) = delete;
  ~Pace() { resize(most_); }

  std::uint64_t window() const { return window_; }
  // The size of a piece: a quarter of the window in whole blocks, so that several are in flight and show progress.
  std::uint64_t piece() const { return std::clamp(window_ / 4 / kBlockSize * kBlockSize, kBlockSize, kFragmentMax); }

  // Counts its bytes as in flight until it is destroyed. It must not outlive the Pace.
  class Leg {
   public:
    Leg(Pace& pace, std::uint64_t size, Instant now)
        : pace_(&pace), size_(size), volume_(pace.in_flight_ += size), begun_(now) {}
    Leg(Leg&& other) noexcept
        : pace_(std::exchange(other.pace_, nullptr)),
          size_(other.size_),
          volume_(other.volume_),
          begun_(other.begun_) {}
    Leg& operator=(Leg&&) = delete;
    ~Leg() {
      if (pace_ != nullptr) pace_->end(size_);
    }
    // `latency`: how long a piece takes because of the distance alone, with a margin.
    void arrived(Instant now, Duration latency = {}) const { pace_->note(size_, volume_, now - begun_, latency); }

   private:
    Pace* pace_;
    std::uint64_t size_;
    std::uint64_t volume_;  // all bytes in flight when this piece started, including itself
    Instant begun_;
  };

 private:
  void note(std::uint64_t size, std::uint64_t volume, Duration took, Duration latency) {
    const auto carried_in = [&](Duration time) {
      return static_cast<std::uint64_t>(static_cast<double>(volume) * to_seconds(time) /
                                        to_seconds(std::max<Duration>(took, 1us)));
    };
    if (took < kSlow / 2) {
      const std::uint64_t wanted = std::clamp(carried_in(std::min(latency, kSlow / 2)), most_, kGrowthMax * most_);
      resize(std::clamp(wanted, window_ - std::min(window_, size), window_ + size));
    } else if (took > kSlow && volume >= window_ / 4) {  // a smaller volume does not measure the bandwidth
      resize(std::clamp(carried_in(kSlow), kBlockSize, window_));
    }
  }

  void end(std::uint64_t size) {
    in_flight_ -= size;
    if (in_flight_ == 0) resize(std::min(window_, most_));
  }

  void resize(std::uint64_t wanted) {
    spare_ += window_ - std::min(window_, most_);
    window_ = std::min(wanted, most_ + spare_);
    spare_ -= window_ - std::min(window_, most_);
  }

  const std::uint64_t most_;
  std::uint64_t& spare_;
  std::uint64_t window_;
  std::uint64_t in_flight_ = 0;
};

}  // namespace gfs::client
