// Pace: how many bytes of a file may be under way, so that what is asked for next comes about a second later.
//
// A fast connection has `most` under way at any time. If something takes longer than a second, the window becomes what
// the connection carried in a second; that may be little, as others share it. While things come quickly it grows again, by as
// much as has come, which doubles it with each round.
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
  // A quarter of the window in whole blocks: several are under way, and their arrival shows progress.
  std::uint64_t piece() const { return std::clamp(window_ / 4 / kBlockSize * kBlockSize, kBlockSize, kFragmentMax); }

  // Bytes under way, until it is destroyed. Must not outlive the pace.
  class Leg {
   public:
    Leg(Pace& pace, std::uint64_t size, Instant now)
        : pace_(&pace), size_(size), volume_(pace.under_way_ += size), begun_(now) {}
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
    std::uint64_t volume_;  // with what was under way before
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
    } else if (took > kSlow && volume >= window_ / 4) {  // less than that shows nothing about the connection
      resize(std::clamp(carried_in(kSlow), kBlockSize, window_));
    }
  }

  void end(std::uint64_t size) {
    under_way_ -= size;
    if (under_way_ == 0) resize(std::min(window_, most_));
  }

  void resize(std::uint64_t wanted) {
    spare_ += window_ - std::min(window_, most_);
    window_ = std::min(wanted, most_ + spare_);
    spare_ -= window_ - std::min(window_, most_);
  }

  const std::uint64_t most_;
  std::uint64_t& spare_;
  std::uint64_t window_;
  std::uint64_t under_way_ = 0;
};

}  // namespace gfs::client
