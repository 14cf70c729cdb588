// UnfinishedCuts: the truncations that may have cut a chunk, but whose new size is not logged yet.
//
// A file has at most one. It outlives its request, so that any leader can conclude it (layout/truncation_recovery.cc).
//
// Pure. Owned by MasterState.
#pragma once

#include <map>
#include <string>

#include "base/id.h"
#include "base/result.h"

namespace gfs::master {

class UnfinishedCuts {
 public:
  static constexpr std::size_t kFilesMax = 4096;

  struct Cut {
    std::uint64_t size = 0;  // that the file is to have
    ChunkHandle chunk;
    std::int64_t ctime_ns = 0;  // the chunk records this or a later ctime only when it is cut
    RequestId request;
    std::uint32_t digest = 0;  // of the request
  };

  // overloaded: the table is full.
  Result<> add(InodeId file, const Cut& cut);
  void remove(InodeId file) { files_.erase(file); }
  const Cut* find(InodeId file) const;
  const std::map<InodeId, Cut>& all() const { return files_; }

  // Empty if there are none.
  std::string freeze() const;
  Result<> load(std::string_view piece);
  std::string dump() const;

 private:
  std::map<InodeId, Cut> files_;
};

}  // namespace gfs::master
