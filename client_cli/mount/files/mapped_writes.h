// MappedWrites: whether a shared mapping of a file may have lost a write.
//
// The kernel does not say which handles have mapped a file, and writes pages back through any of them. So a loss
// concerns every writable handle that was open at the time.
//
// Pure. Owned by OpenFiles::Shared. `opened` is the value of File::failures() when a writable handle was opened.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>

namespace gfs::mount {

class MappedWrites {
 public:
  void note_opened(std::uint64_t opened) { writers_.insert(opened); }
  void note_released(std::uint64_t opened) {
    writers_.erase(writers_.find(opened));
    if (writers_.empty()) unsynced_ = kNone;
  }
  void note_write(std::uint64_t opened) { unsynced_ = std::min(unsynced_, opened); }
  void note_synced(std::uint64_t failures) {
    if (!may_be_lost(failures)) unsynced_ = kNone;
  }
  bool may_be_lost(std::uint64_t failures) const {
    return unsynced_ < failures && !writers_.empty() && *writers_.begin() < failures;
  }

 private:
  static constexpr std::uint64_t kNone = UINT64_MAX;

  std::multiset<std::uint64_t> writers_;
  std::uint64_t unsynced_ = kNone;  // the oldest handle that has written mapped pages since the last sync
};

}  // namespace gfs::mount
