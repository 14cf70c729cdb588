#include "master/state/namespace/gaps.h"

namespace gfs::master {

const bus::FileMap& Gaps::of(InodeId file) const {
  static const bus::FileMap kNone;
  const auto found = files_.find(file);
  return found == files_.end() ? kNone : found->second;
}

void Gaps::replace(InodeId file, std::uint64_t chunk_size, std::uint64_t from, std::uint64_t to,
                   std::span<const std::uint64_t> gaps) {
  bus::FileMap& map = files_[file];
  map.replace(chunk_size, from, to, gaps);
  if (!map.has_gaps()) files_.erase(file);
}

void Gaps::copy(InodeId source, InodeId target) {
  if (const bus::FileMap& map = of(source); map.has_gaps()) files_[target] = map;
}

}  // namespace gfs::master
