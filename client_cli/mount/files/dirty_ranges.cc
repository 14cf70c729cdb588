#include "client_cli/mount/files/dirty_ranges.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace gfs::mount {

void apply_patches(const std::vector<Patch>& patches, std::uint64_t offset, std::string& buffer) {
  for (const Patch& patch : patches) {
    const std::uint64_t begin = std::max(offset, patch.offset);
    const std::uint64_t end = std::min(offset + buffer.size(), patch.end());
    if (begin < end) std::memcpy(&buffer[begin - offset], patch.bytes.data() + (begin - patch.offset), end - begin);
  }
}

void DirtyRanges::write(std::uint64_t offset, std::string bytes) {
  if (bytes.empty()) return;
  if (bytes.size() <= kBlock - offset % kBlock) return write_in_block(offset, std::move(bytes));
  for (std::size_t done = 0; done < bytes.size();) {
    const std::size_t size = std::min(bytes.size() - done, kBlock - (offset + done) % kBlock);
    write_in_block(offset + done, bytes.substr(done, size));
    done += size;
  }
}

void DirtyRanges::write_in_block(std::uint64_t offset, std::string bytes) {
  const std::uint64_t block = offset / kBlock;
  auto next = ranges_.upper_bound(offset);
  auto merged = next == ranges_.begin() ? ranges_.end() : std::prev(next);
  if (merged != ranges_.end() && merged->first / kBlock == block && merged->first + merged->second.size() >= offset) {
    bytes_ -= merged->second.size();
    merged->second.replace(offset - merged->first, bytes.size(), bytes);
  } else {
    merged = ranges_.emplace_hint(next, offset, std::move(bytes));
  }
  std::string& all = merged->second;
  for (; next != ranges_.end() && next->first / kBlock == block && next->first <= merged->first + all.size();
       next = ranges_.erase(next)) {
    const std::uint64_t covered = merged->first + all.size() - next->first;
    if (covered < next->second.size()) all.append(next->second, covered);
    bytes_ -= next->second.size();
  }
  bytes_ += all.size();
}

void DirtyRanges::collect(Range range, std::vector<Patch>& patches) const {
  const std::uint64_t end = range.offset + range.size;
  auto one = ranges_.upper_bound(range.offset);
  if (one != ranges_.begin()) --one;
  for (; one != ranges_.end() && one->first < end; ++one) {
    const std::uint64_t from = std::max(one->first, range.offset);
    const std::uint64_t to = std::min(one->first + one->second.size(), end);
    if (from < to) patches.push_back({from, Bytes::copy_of(&one->second[from - one->first], to - from)});
  }
}

std::optional<DirtyRanges::Range> DirtyRanges::next(std::uint64_t offset) const {
  auto found = ranges_.upper_bound(offset);
  if (found != ranges_.begin() && std::prev(found)->first + std::prev(found)->second.size() > offset) --found;
  if (found == ranges_.end()) return std::nullopt;
  return Range{found->first, found->second.size()};
}

Patch DirtyRanges::take(std::uint64_t offset) {
  std::string bytes = std::move(ranges_.extract(offset).mapped());
  bytes_ -= bytes.size();
  return {offset, Bytes::of(std::move(bytes))};
}

}  // namespace gfs::mount
