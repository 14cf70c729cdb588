// LogLayout: where the bytes of a log are in its copy.
//
// A sealed chunk ends in a gap, which a mount does not show. A cluster has gaps of its own, so its copy has every byte at
// the same offset. So does the copy of framed records on a disk, whose readers skip zeros and remember offsets. Any other
// log on a disk has the bytes that a mount shows.
#pragma once

#include "client_cli/mirror/copy/staging.h"
#include "client_cli/mirror/state/context.h"

namespace gfs::mirror {

class LogLayout {
 public:
  // Returns the layout for the gaps that the log has now.
  static Task<LogLayout> of(const Target& target, ClusterFile& log);

  bool is_gapless() const { return gapless_; }
  std::uint64_t in_copy(std::uint64_t offset) const { return gapless_ ? map_.shown_size(offset) : offset; }
  // Returns the offset in the log at which a copy of this size ends.
  std::uint64_t end_in_log(std::uint64_t size) const { return gapless_ ? map_.stored_size(size) : size; }

 private:
  bool gapless_ = false;
  client::FileMap map_;
};

// Returns the start of the last bytes before `end`, within their chunk.
std::uint64_t tail_start(std::uint64_t end, std::uint64_t chunk_size);
inline constexpr std::uint64_t kLogTail = 4096;

// Whether the target's file `name` is a beginning of the log. Only both ends are compared, unless `thorough`.
Task<bool> is_start_of(Target& target, std::string name, ClusterFile& log, LogLayout layout, bool thorough);

}  // namespace gfs::mirror
