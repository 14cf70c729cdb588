#include "master/state/packs/pack_ranges.h"

#include <algorithm>
#include <map>

namespace gfs::master {

std::vector<PackRange> pack_ranges(const MasterState& state, const std::vector<std::string>& paths, PackGaps gaps) {
  using Message = bus::LocatePacked;
  std::multimap<std::pair<ChunkHandle, std::uint64_t>, Message::File> by_place;
  std::uint64_t bytes = 0;
  for (std::uint32_t number = 0; number < paths.size(); ++number) {
    const Result<InodeId> inode = state.names().find(paths[number]);
    const std::optional<ChunkPart> part = inode ? state.chunks().part(*inode) : std::nullopt;
    if (!part || part->size > Message::kRangeMax || bytes + part->size > Message::kBytesMax) continue;
    bus::FileInfo info = state.info(*inode, {});
    if (!info.packed || info.size != part->size) continue;
    bytes += info.size;
    by_place.insert({{state.chunks().at(*inode, 0), part->offset}, {number, 0, std::move(info)}});
  }
  std::vector<PackRange> ranges;
  for (auto& [place, file] : by_place) {
    const auto [pack, begin] = place;
    const std::uint64_t end = begin + file.info.size;
    // At most half of the bytes that are read are wasted, because the link may be slow.
    const std::uint64_t gap_max = gaps == PackGaps::bridged ? std::min<std::uint64_t>(file.info.size, 16 << 10) : 0;
    const bool joins = !ranges.empty() && ranges.back().pack == pack && begin <= ranges.back().end + gap_max &&
                       end - ranges.back().begin <= Message::kRangeMax;
    if (!joins) ranges.push_back({pack, begin, end, {}});
    PackRange& range = ranges.back();
    range.end = std::max(range.end, end);
    file.offset = begin - range.begin;
    range.files.push_back(std::move(file));
  }
  return ranges;
}

}  // namespace gfs::master
