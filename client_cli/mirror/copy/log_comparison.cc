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

Task<bool> is_start_of(Target& target, std::string name, ClusterFile& log, bool thorough) {
  const std::unique_ptr<Content> copy = co_await target.read_log(std::move(name));
  // The start of a log moves back only if the log is emptied or restored.
  if (!target.has_chunks() && copy->begin() > log.begin()) co_return false;
  const std::uint64_t first = std::max(log.begin(), copy->begin()), end = copy->size();
  if (end > log.size()) co_return false;
  if (end <= first) co_return true;  // nothing is left to compare
  if (thorough) co_return co_await same_bytes(log, *copy, end, log.chunk_size());
  // The tail alone may be nothing but padding. The first record's header has a checksum.
  for (const std::uint64_t start : {std::max(first, tail_start(log, end)), first}) {
    const std::uint64_t size = std::min(kLogTail, end - start);
    const Bytes copied = co_await copy->read(start, size);
    if (copied != co_await log.read(start, size)) co_return false;
  }
  co_return true;
}

}  // namespace gfs::mirror
