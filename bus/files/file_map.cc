#include "bus/files/file_map.h"

#include <algorithm>

namespace gfs::bus {

FileMap::FileMap(std::uint64_t chunk_size, const std::vector<std::uint64_t>& gaps, std::uint64_t begin,
                 std::uint64_t expired_gaps)
    : begin_(begin), expired_gaps_(std::min(expired_gaps, begin)) {
  replace(chunk_size, begin, UINT64_MAX, gaps);
}

FileMap::Run FileMap::locate(std::uint64_t offset) const {
  const auto next = std::ranges::upper_bound(gaps_, offset, {}, &Gap::offset);
  const std::uint64_t skipped = next == gaps_.begin() ? expired_gaps_ : (next - 1)->end - (next - 1)->offset;
  return {offset + std::min(skipped, UINT64_MAX - offset), next == gaps_.end() ? UINT64_MAX : next->offset - offset};
}

std::uint64_t FileMap::shown_size(std::uint64_t address) const {
  const auto next = std::ranges::lower_bound(gaps_, address, {}, &Gap::begin);
  if (next == gaps_.begin()) return address - std::min(address, expired_gaps_);
  const Gap& last = *(next - 1);
  return last.offset + (address - std::min(address, last.end));
}

bool FileMap::gap_ends_at(std::uint64_t address) const {
  return std::ranges::binary_search(gaps_, address, {}, &Gap::end);
}

std::vector<std::uint64_t> FileMap::gaps_from(std::uint64_t from, std::size_t most) const {
  std::vector<std::uint64_t> found;
  for (auto gap = std::ranges::lower_bound(gaps_, from, {}, &Gap::begin); gap != gaps_.end() && found.size() < most;
       ++gap)
    found.push_back(gap->begin);
  return found;
}

void FileMap::replace(std::uint64_t chunk_size, std::uint64_t from, std::uint64_t to,
                      std::span<const std::uint64_t> gaps) {
  std::vector<Gap> added;
  for (const std::uint64_t gap : gaps) {
    if (gap >= (added.empty() ? from : added.back().end) && gap < to)
      added.push_back({gap, gap + (chunk_size - gap % chunk_size)});
  }
  auto gap = gaps_.erase(std::ranges::lower_bound(gaps_, from, {}, &Gap::begin),
                         std::ranges::lower_bound(gaps_, to, {}, &Gap::begin));
  for (gap = gaps_.insert(gap, added.begin(), added.end()); gap != gaps_.end(); ++gap)
    gap->offset = gap->begin - (gap == gaps_.begin() ? expired_gaps_ : (gap - 1)->end - (gap - 1)->offset);
}

}  // namespace gfs::bus
