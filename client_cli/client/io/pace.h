// Pace: flow control for the reads, writes or appends of one file. It sets the bytes in flight and the size of a piece.
//
// A piece completes when the last replica has it, so its time covers every queue on the way. The servers report the part
// that it spent at a disk. Two windows keep the queues short, and the smaller one counts:
//
//   network and CPU   kNetworkTime, because heartbeats and small requests wait in the same queues. Pieces shrink with it
//   disk              kDiskTime. Pieces stay large, because small ones would make a slow disk slower
//
// A file may always have one piece in flight, and normally at most `most` bytes. Over a long link, that may be less than
// the bandwidth-delay product. The limit then grows up to threefold. It borrows the difference from a budget that all
// files of the client share, and returns it when no bytes are in flight.
//
// Pure: time is an argument. One thread.
#pragma once

#include <cstdint>
#include <utility>

#include "base/time.h"
#include "bus/flow/adaptive_window.h"
#include "bus/messages/client/chunkserver.h"
#include "client_cli/client/cluster/fragments.h"
#include "client_cli/client/cluster/shared_windows.h"

namespace gfs::client {

class Pace {
 public:
  static constexpr Duration kNetworkTime = 70ms, kDiskTime = 500ms;
  static constexpr std::uint64_t kGrowthMax = 3;
  // Many writers may start at the same moment, and servers must hold all that they send. A reader starts with a
  // whole fragment.
  static constexpr std::uint64_t kFirstWrites = 256 << 10;

  enum class For : std::uint8_t { reads, writes };
  // `shared` outlives the pace.
  Pace(For purpose, std::uint64_t most, SharedWindows& shared);
  Pace(const Pace&) = delete;
  Pace& operator=(const Pace&) = delete;
  ~Pace() { set_limit(most_); }

  // Call this before a piece starts. After a pause, the file continues with what the client's other files have measured.
  void resume(Instant now);

  std::uint64_t window() const;
  std::uint64_t piece() const;
  // The size of the next piece of `rest` bytes. A little more than a piece is not worth another round trip.
  std::uint64_t piece_of(std::uint64_t rest) const;
  bool has_room(std::uint64_t size) const { return in_flight_ == 0 || in_flight_ + size <= window(); }
  // Whether a piece exceeds the window by so much that its writer must wait for its turn at the primary.
  bool needs_reservation(std::uint64_t size) const {
    return size > std::max(unmeasured_ ? 2 * window() : window(), kBlockSize);
  }
  // Whether the network was the limit for the latest piece.
  bool is_congested() const { return congested_; }

  struct Completion {
    Duration took{};
    Duration round_trip{};  // to the server, on an idle network
    bus::WriteLoad load = {};
    bool atomic = false;  // the piece could not have been smaller
  };

  // Counts its bytes as in flight until it is destroyed. It must not outlive the Pace.
  class Leg {
   public:
    Leg(Pace& pace, std::uint64_t size) : pace_(&pace), size_(size), volume_(pace.begin(size)) {}
    Leg(Leg&& other) noexcept
        : pace_(std::exchange(other.pace_, nullptr)), size_(other.size_), volume_(other.volume_) {}
    Leg& operator=(Leg&&) = delete;
    ~Leg() {
      if (pace_ != nullptr) pace_->end(size_);
    }
    void arrived(const Completion& completion, Instant now) const {
      pace_->note({size_, volume_, completion.took}, completion, now);
    }

   private:
    Pace* pace_;
    std::uint64_t size_;
    std::uint64_t volume_;
  };

 private:
  std::uint64_t begin(std::uint64_t size);
  void end(std::uint64_t size);
  void note(const bus::AdaptiveWindow::Sample& sample, const Completion& completion, Instant now);
  void set_limit(std::uint64_t wanted);

  // Set once.
  const bool writes_;
  const std::uint64_t most_;
  const std::uint64_t widest_;  // of the two windows
  std::uint64_t& spare_;
  SharedWindows::Direction& shared_;

  // State.
  bus::AdaptiveWindow network_, disk_;
  std::uint64_t limit_;  // `most_` and what was borrowed
  bus::WriteLoad load_;
  std::uint64_t in_flight_ = 0;
  Instant valid_until_{};
  bool congested_ = false;
  bool unmeasured_ = false;  // the whole window is one piece then
};

}  // namespace gfs::client
