// RestorePoint: where the log was cut when its current epoch began, and what follows from that for appends and queues.
//
// The master's time continues from the cut, so that nothing ages by a restore. But chunks remember appends with the later
// times of the lost log. Appends are therefore dated by the *append clock*, which is the master's time plus a lead.
//
// Pure: part of the state that the log rebuilds, from log level 8 on.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"

namespace gfs::master {

class RestorePoint {
 public:
  struct Cut {
    std::uint64_t epoch = 0, index = 0;  // of the last entry that was kept; epoch 0: no restore is recorded
    WallMs time = 0;                     // the master's
    WallMs order = 0;                    // files that were written after the restore have at least this order
  };

  // The records before the offset `to` may have been jobs in a lost log, after the master's time `since`.
  struct Repeats {
    std::uint64_t to = 0;
    WallMs since = 0;
  };

  // `undone` has the first offset of each queue that some group has not finished. What an earlier restore has left
  // unresolved keeps its earlier cut.
  void begin(Cut cut, const std::map<InodeId, std::uint64_t>& undone);
  const Cut& cut() const { return cut_; }
  // Whether the restored master has yet to learn from the chunkservers what happened after the cut.
  bool is_unsettled() const { return unsettled_; }
  // `size_of` returns the size of a queue, with the records from after the cut.
  void settle(const std::function<std::uint64_t(InodeId)>& size_of);
  Repeats repeats(InodeId queue) const;

  // Remembers the version from which a chunk continues, for the comparison with servers that report later.
  void note_chosen(ChunkHandle handle, Version held);
  const std::map<ChunkHandle, Version>& chosen() const { return chosen_; }

  // Converts a time of the master. The result is too early for a time before the last kStepsMax advances.
  WallMs append_time(WallMs time) const;
  // Applies to the times from `now` on.
  void advance_appends(WallMs now, WallMs to);

  // Returns an empty piece if nothing is recorded.
  std::string freeze() const;
  Result<> load(std::string_view piece);

 private:
  static constexpr std::size_t kStepsMax = 16, kChosenMax = 1 << 16;

  Cut cut_;
  bool unsettled_ = false;
  std::map<InodeId, Repeats> queues_;
  std::map<ChunkHandle, Version> chosen_;
  std::map<WallMs, WallMs> leads_;  // by the master's time from which they apply
};

}  // namespace gfs::master
