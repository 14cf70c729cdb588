// CopyWindow: flow control for the blocks that several copies fetch from other servers, first come, first served.
//
// One block may always be in flight, so every copy advances. Owned by Resync; lives on its executor's thread.
#pragma once

#include <algorithm>

#include "base/runtime/task_group.h"
#include "bus/flow/adaptive_window.h"
#include "chunkserver/format/chunk_format.h"

namespace gfs::chunkserver {

class CopyWindow {
 public:
  // `delay`: the queueing that the copies may cause.
  CopyWindow(std::uint64_t most, Duration delay) : window_(2 * kBlockSize, most), delay_(delay) {}

  // A fetch's place in the window.
  struct Slot {
    std::uint32_t blocks = 0;
    std::uint64_t volume = 0;  // in flight, including these blocks
    Semaphore::Held held;
  };
  // Waits until some of these blocks may be fetched. Up to four fetches run at a time, fewer if the window is tiny.
  Task<Slot> take(std::uint32_t blocks) {
    const Semaphore::Held turn = co_await turn_.take(1);
    const std::uint64_t window = std::max<std::uint64_t>(window_.size() / kBlockSize, 1),
                        fetches = std::min(window, kFetchesMax);
    Slot slot;
    slot.blocks = static_cast<std::uint32_t>(std::min<std::uint64_t>(blocks, window / fetches));
    slot.held = co_await shares_.take(kShares / fetches);
    slot.volume = slot.blocks * kBlockSize * fetches * (kShares - shares_.available()) / kShares;
    co_return slot;
  }
  // The blocks have been fetched and written.
  void note(const Slot& slot, Duration took, Duration round_trip) {
    window_.note({slot.blocks * kBlockSize, slot.volume, took}, delay_ + 3 * round_trip);
  }

 private:
  static constexpr std::uint64_t kFetchesMax = 4, kShares = 12;

  bus::AdaptiveWindow window_;
  const Duration delay_;
  Semaphore turn_{1}, shares_{kShares};
};

}  // namespace gfs::chunkserver
