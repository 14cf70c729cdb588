// EndMarker: a file beside a log that records how far the log is durable. Without it, a log that has lost its end looks
// like a log whose last write was interrupted.
//
//   magic "GFSEND1\n"   format u32   five u64, whose meaning the owner defines   CRC32C
//
// The marker is never ahead of the log, so a power cut cannot make an intact log look damaged. It follows in the
// background, and no commit waits for it. A marker that is missing or damaged proves nothing, and is written again.
//
// Lives on its executor's thread.
#pragma once

#include <array>
#include <optional>
#include <string>

#include "base/disk/disk.h"
#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"

namespace gfs {

class EndMarker {
 public:
  using Numbers = std::array<std::uint64_t, 5>;

  EndMarker(Executor& executor, Disk& disk, std::string path, Duration sync_after)
      : executor_(executor), disk_(disk), path_(std::move(path)), sync_after_(sync_after) {}

  Task<std::optional<Numbers>> load();
  // Call this after the log has become durable up to there.
  void advance(const Numbers& numbers);
  // Call this before the log gives up anything that the marker covers. Durable on success.
  Task<> retract(Numbers numbers);
  Task<> remove();
  // Writes the file again if it is damaged or outdated.
  Task<> repair();
  // Writes the latest numbers, and ends the background work.
  Task<> stop();

 private:
  Task<> write_soon();
  Task<> sync_soon();
  // The caller of these holds `turn_`.
  Task<> write();
  Task<> sync();
  Task<> discard();

  Executor& executor_;
  Disk& disk_;
  const std::string path_;
  const Duration sync_after_;

  Numbers latest_{}, written_{};
  std::shared_ptr<File> file_;
  bool name_is_durable_ = false, write_due_ = false, sync_due_ = false;
  Semaphore turn_{1};
  TaskGroup tasks_;
};

}  // namespace gfs
