// Throttle: shares the link to the target between logs and other files.
//
// With a rate limit, logs and files each get half of the rate while both have data. Blocks of files also pass through a
// window that is just large enough to fill the link, so that records do not wait behind them in a router's queue, and an
// outage loses little. One thread.
#pragma once

#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"
#include "base/runtime/wait_list.h"

namespace gfs::mirror {

class Throttle {
 public:
  enum class Traffic : std::uint8_t { logs, files };

  // `rate` is in bytes per second, and 0 means no limit.
  Throttle(Executor& executor, std::uint64_t rate) : executor_(executor), rate_(rate) {}

  // Waits until the rate allows these bytes.
  Task<> pay(Traffic traffic, std::uint64_t bytes);

  // A part of the window, which the destructor returns.
  class Slot {
   public:
    Slot(Throttle& throttle, std::uint64_t bytes);
    Slot(const Slot&) = delete;
    Slot& operator=(const Slot&) = delete;
    ~Slot();
    // Adapts the window to the time that the target took to acknowledge the bytes.
    void acknowledged(Duration took) const;

   private:
    Throttle& throttle_;
    const std::uint64_t bytes_;
  };
  // Pays for the bytes of a file, and waits for room in the window.
  Task<std::unique_ptr<Slot>> reserve(std::uint64_t bytes);
  // The size for the next write, in whole blocks.
  std::uint64_t piece() const;

 private:
  Executor& executor_;
  const std::uint64_t rate_;
  Instant paid_until_{};
  Semaphore logs_turn_{1}, files_turn_{1};

  std::uint64_t window_ = 512 << 10;
  std::uint64_t in_flight_ = 0;
  Duration fastest_ = Duration::max();  // the shortest acknowledgement, as an estimate for an idle link
  Semaphore window_turn_{1};
  const std::shared_ptr<WaitList<>> room_ = std::make_shared<WaitList<>>();
};

}  // namespace gfs::mirror
