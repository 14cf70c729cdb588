#include "client_cli/client/io/file_map.h"

#include <algorithm>

namespace gfs::client {

FileMap::FileMap(std::uint64_t chunk_size, const std::vector<std::uint64_t>& gaps, std::uint64_t begin,
                 std::uint64_t expired_gaps)
    : begin_(begin), expired_gaps_(std::min(expired_gaps, begin)) {
  std::uint64_t skipped = expired_gaps_;
  for (const std::uint64_t gap : gaps) {
    if (gap < (gaps_.empty() ? begin : gaps_.back().end)) continue;
    const std::uint64_t size = chunk_size - gap % chunk_size;
    gaps_.push_back({gap, gap + size, gap - skipped});
    skipped += size;
  }
}

FileMap::Run FileMap::locate(std::uint64_t offset) const {
  const auto next = std::ranges::upper_bound(gaps_, offset, {}, &Gap::shown);
  const std::uint64_t skipped = next == gaps_.begin() ? expired_gaps_ : (next - 1)->end - (next - 1)->shown;
  return {offset + skipped, next == gaps_.end() ? UINT64_MAX : next->shown - offset};
}

std::uint64_t FileMap::shown_size(std::uint64_t stored) const {
  const auto next = std::ranges::lower_bound(gaps_, stored, {}, &Gap::begin);
  if (next == gaps_.begin()) return stored - std::min(stored, expired_gaps_);
  const Gap& last = *(next - 1);
  return last.shown + (stored - std::min(stored, last.end));
}

bool FileMap::gap_ends_at(std::uint64_t stored) const {
  return std::ranges::binary_search(gaps_, stored, {}, &Gap::end);
}

}  // namespace gfs::client
