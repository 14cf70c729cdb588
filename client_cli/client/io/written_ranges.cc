#include "client_cli/client/io/written_ranges.h"

#include <algorithm>

#include "base/encoding/crc32c.h"

namespace gfs::client {

namespace {

constexpr std::size_t kRangesMax = 4096;

}  // namespace

WrittenRanges::Range WrittenRanges::concatenated(const Range& first, const Range& second) {
  return {first.size + second.size, crc32c_zeros(second.size, first.crc) ^ crc32c_zeros(second.size) ^ second.crc};
}

bool WrittenRanges::contains(std::uint64_t offset) const {
  const auto next = ranges_.upper_bound(offset);
  return next != ranges_.begin() && offset < std::prev(next)->first + std::prev(next)->second.size;
}

void WrittenRanges::note(ChunkVersion version, std::uint64_t offset, Range range) {
  oldest_ = ranges_.empty() ? version : std::min(oldest_, version);
  std::uint64_t end = offset + range.size;
  auto next = ranges_.lower_bound(offset);
  if (next != ranges_.begin() && std::prev(next)->first + std::prev(next)->second.size > offset) --next;
  for (; next != ranges_.end() && next->first < end; next = ranges_.erase(next)) {
    offset = std::min(offset, next->first);
    end = std::max(end, next->first + next->second.size);
    range = {.size = end - offset, .known = false};
    complete_ = false;
  }
  if (range.known && next != ranges_.end() && next->first == end && next->second.known) {
    range = concatenated(range, next->second);
    next = ranges_.erase(next);
  }
  if (range.known && next != ranges_.begin()) {
    auto& [start, previous] = *std::prev(next);
    if (previous.known && start + previous.size == offset) {
      previous = concatenated(previous, range);
      return;
    }
  }
  complete_ = complete_ && ranges_.size() < kRangesMax;
  if (ranges_.size() < kRangesMax) ranges_.emplace(offset, range);
}

}  // namespace gfs::client
