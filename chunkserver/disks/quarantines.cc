#include "chunkserver/disks/quarantines.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace gfs::chunkserver {

std::optional<Quarantined> Quarantines::newest(ChunkHandle handle) const {
  std::optional<Quarantined> newest;
  for (const Quarantine* part : parts_) {
    std::optional<Quarantined> one = part->newest(handle);
    if (one && (!newest || std::tie(one->version, one->since) > std::tie(newest->version, newest->since))) newest = one;
  }
  return newest;
}

std::vector<Quarantined> Quarantines::page(ChunkHandle after, Lsn after_lsn, std::size_t limit) const {
  std::vector<Quarantined> all;
  for (const Quarantine* part : parts_) {
    std::vector<Quarantined> one = part->page(after, after_lsn, limit);
    all.insert(all.end(), one.begin(), one.end());
  }
  std::ranges::sort(all, {}, [](const Quarantined& one) { return std::pair(one.handle, one.lsn); });
  if (all.size() > limit) all.resize(limit);
  return all;
}

bool Quarantines::any_older_than(WallMs before) const {
  return std::ranges::any_of(parts_, [&](const Quarantine* part) { return !part->older_than(before, 1).empty(); });
}

std::size_t Quarantines::size() const {
  std::size_t sum = 0;
  for (const Quarantine* part : parts_) sum += part->size();
  return sum;
}

std::uint64_t Quarantines::bytes() const {
  std::uint64_t sum = 0;
  for (const Quarantine* part : parts_) sum += part->bytes();
  return sum;
}

WallMs Quarantines::oldest() const {
  WallMs oldest = 0;
  for (const Quarantine* part : parts_) {
    const WallMs one = part->oldest();
    if (one != 0 && (oldest == 0 || one < oldest)) oldest = one;
  }
  return oldest;
}

}  // namespace gfs::chunkserver
