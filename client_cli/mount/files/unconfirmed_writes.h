// UnconfirmedWrites: the handles of a file that have written, and whose programs have not learned the outcome yet.
//
// A write that fails in the background is reported by the handle's next write, sync or close. Until then its program
// must not see the file without that write. The kernel does not say which handle an fstat() is for, so the writing
// thread stands for the handle. It serves the pages that one handle has read to all others.
//
// Pure. Owned by OpenFiles::Shared. `failures` is the present value of File::failures().
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>

#include "client_cli/mount/requests.h"

namespace gfs::mount {

class UnconfirmedWrites {
 public:
  void note_write(HandleId handle, ThreadId thread, bool overwrites, std::uint64_t failures) {
    Writer& writer = writers_.try_emplace(handle, Writer{.failures = failures}).first->second;
    writer.thread = thread;
    writer.has_overwritten = writer.has_overwritten || overwrites;
  }
  void note_synced(std::uint64_t failures) {
    std::erase_if(writers_, [failures](const auto& one) { return one.second.failures == failures; });
  }
  // The handle has returned the error, or is closed.
  void note_reported(HandleId handle) { writers_.erase(handle); }

  struct Writer {
    std::uint64_t failures = 0;
    ThreadId thread = 0;           // of its last write
    bool has_overwritten = false;  // otherwise the lost bytes are beyond the stored ones, and in no page
  };
  // Whether a write has failed of a handle for which `concerns` is true.
  bool has_lost(std::uint64_t failures, const std::function<bool(HandleId, const Writer&)>& concerns) const {
    return std::ranges::any_of(
        writers_, [&](const auto& one) { return one.second.failures != failures && concerns(one.first, one.second); });
  }

 private:
  std::map<HandleId, Writer> writers_;
};

}  // namespace gfs::mount
