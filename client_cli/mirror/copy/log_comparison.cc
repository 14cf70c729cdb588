#include "client_cli/mirror/copy/log_comparison.h"

#include <algorithm>

#include "base/mutant.h"

namespace gfs::mirror {

Positions positions_in(const Target& target) {
  return target.has_chunks() || MUTANT("gaps_copied_to_disk") ? Positions::addresses : Positions::offsets;
}

std::uint64_t tail_start(const ClusterFile& log, std::uint64_t end) {
  return end == 0 ? 0 : end - std::min(kLogTail, log.map().locate(end - 1).offset % log.chunk_size() + 1);
}

Task<Likeness> compare_with_log(Target& target, std::string name, ClusterFile& log, bool thorough) {
  using enum Likeness;
  const std::unique_ptr<Content> copy = co_await target.read_log(std::move(name));
  // The start of a log moves back only if the log is emptied or restored.
  if (!target.has_chunks() && copy->begin() > log.begin()) co_return different;
  const std::uint64_t first = std::max(log.begin(), copy->begin()), end = copy->size();
  if (end > log.size()) co_return different;
  if (end <= first) co_return end == 0 ? start : unknown;
  if (thorough) {
    const bool same = co_await same_bytes(log, *copy, end, log.chunk_size());
    co_return same ? start : different;
  }
  // The tail alone may be nothing but padding. The first record's header has a checksum.
  for (const std::uint64_t from : {std::max(first, tail_start(log, end)), first}) {
    const std::uint64_t size = std::min(kLogTail, end - from);
    const Bytes copied = co_await copy->read(from, size);
    if (copied != co_await log.read(from, size)) co_return different;
  }
  co_return start;
}

}  // namespace gfs::mirror
