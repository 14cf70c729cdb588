#include "chunkserver/store/skipped_ranges.h"

#include <algorithm>
#include <utility>

namespace gfs::chunkserver {

void SkippedRanges::note_write(std::uint64_t offset, std::uint64_t size, std::uint64_t length, Instant now) {
  const auto keep = [&](const Range& range) {
    if (range.begin >= range.end || range.until <= now) return;
    if (ranges_.size() < kRangesMax) return ranges_.push_back(range);
    ranges_.back() = {ranges_.back().begin, range.end, range.until};
  };
  for (const Range& range : std::exchange(ranges_, {})) {
    const std::uint64_t end = std::min(range.end, length);  // the chunk may have been truncated
    keep({range.begin, std::min(end, offset), range.until});
    keep({std::max(range.begin, offset + size), end, range.until});
  }
  keep({length, offset, now + kKept});
}

std::uint64_t SkippedRanges::unsettled(std::uint64_t offset, std::string_view bytes, Instant store_opened,
                                       Instant now) const {
  if (unknown_before_ && now < std::max(*unknown_before_, store_opened) + kKept)
    return bytes.size() - std::min(bytes.find('\0'), bytes.size());
  const std::uint64_t end = offset + bytes.size();
  for (const Range& range : ranges_) {
    if (range.until > now && range.end > offset && range.begin < end) return end - std::max(range.begin, offset);
  }
  return 0;
}

}  // namespace gfs::chunkserver
