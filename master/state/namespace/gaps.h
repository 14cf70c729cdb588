// Gaps: the unused ends of the sealed chunks that each appended file still has (bus/files/file_map.h).
//
// The table is derived from the chunks (gap_scan.h), so no checkpoint has it. Retention has the gaps of expired chunks.
//
// Pure. Owned by Namespace.
#pragma once

#include <cstdint>
#include <map>

#include "base/id.h"
#include "bus/files/file_map.h"

namespace gfs::master {

class Gaps {
 public:
  // The map treats the expired chunks as full ones.
  const bus::FileMap& of(InodeId file) const;
  const std::map<InodeId, bus::FileMap>& all() const { return files_; }

  // As bus::FileMap::replace().
  void replace(InodeId file, std::uint64_t chunk_size, std::uint64_t from, std::uint64_t to,
               std::span<const std::uint64_t> gaps);
  void copy(InodeId source, InodeId target);
  void erase(InodeId file) { files_.erase(file); }

 private:
  std::map<InodeId, bus::FileMap> files_;  // each has a gap
};

}  // namespace gfs::master
