// DoubtfulFiles: the files under a size limit that may have holes which the log does not know yet.
//
// Only the bytes that servers have confirmed count for such a file, so a thin image never displaces others.
//
// Pure: `now` is an argument. Owned by ExpiryService.
#pragma once

#include <map>
#include <vector>

#include "master/state/state.h"

namespace gfs::master {

class DoubtfulFiles {
 public:
  // The file has changed, or has not been measured by this leader.
  void note(const MasterState& state, InodeId file);
  // Returns some files to measure now. Call note_measured() for each.
  std::vector<InodeId> take_due(const MasterState& state, Instant now);
  void note_measured(const MasterState& state, InodeId file, std::uint64_t bytes, bool is_complete, Instant now);

  // The bytes that the file counts with, but may not store.
  std::uint64_t bytes_of(const MasterState& state, InodeId file) const;
  // The same for all names under the rule of this directory.
  std::uint64_t bytes(const MasterState& state, InodeId holder) const;

 private:
  struct Entry {
    std::uint64_t confirmed = 0;
    bool has_changed = true;
    Instant next{};  // it is not measured or forgotten before this
  };
  std::map<InodeId, Entry> files_;
};

}  // namespace gfs::master
