// HoleTable: how many bytes of each sparse file are holes (master/state/holes/file_holes.h). Other files have no row.
//
// Pure. Owned by Namespace, which keeps the usage of directories in step with it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "base/map_lookup.h"
#include "base/result.h"

namespace gfs::master {

class HoleTable {
 public:
  std::uint64_t of(InodeId file) const { return find_or(bytes_, file); }
  void set(InodeId file, std::uint64_t bytes);
  const std::map<InodeId, std::uint64_t>& all() const { return bytes_; }

  // Pieces with rows of {inode u64, bytes u64}.
  std::vector<std::string> freeze() const;
  // Adds a piece; malformed.
  Result<> load(std::string_view piece);
  std::string dump() const;

 private:
  std::map<InodeId, std::uint64_t> bytes_;
};

}  // namespace gfs::master
