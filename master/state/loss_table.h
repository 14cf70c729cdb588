// LossTable: when files may last have lost bytes that were acknowledged but not synced, as log indexes of this epoch.
//
// Clients get this as a file's loss stamp. While the stamp stays the same, they need not check their writes or reads
// again. The table is bounded: a file without an entry gets the index of the latest entry that was dropped.
//
// Pure. Owned by MasterState.
#pragma once

#include <map>
#include <string>

#include "base/id.h"
#include "base/result.h"

namespace gfs::master {

class LossTable {
 public:
  static constexpr std::size_t kFilesMax = 4096;

  void note(InodeId file, std::uint64_t index);
  std::uint64_t last_of(InodeId file) const;

  // Empty if nothing was noted.
  std::string freeze() const;
  Result<> load(std::string_view piece);

 private:
  std::map<InodeId, std::uint64_t> files_;
  std::uint64_t dropped_ = 0;
};

}  // namespace gfs::master
