#include "client_cli/mirror/copy/log_layout.h"

#include <algorithm>

#include "base/mutant.h"
#include "client_cli/client/record_format.h"

namespace gfs::mirror {

Task<LogLayout> LogLayout::of(const Target& target, ClusterFile& log) {
  LogLayout layout;
  if (target.has_chunks() || MUTANT("gaps_copied_to_disk")) co_return layout;
  layout.map_ = co_await log.gaps();
  if (layout.map_.shown_size(UINT64_MAX) == UINT64_MAX) co_return layout;  // it has no gaps
  const client::Written first = co_await log.file().read_written(layout.map_.begin());
  layout.gapless_ = client::record_at(first.bytes.view()).what == client::RecordFound::What::nothing;
  co_return layout;
}

std::uint64_t tail_start(std::uint64_t end, std::uint64_t chunk_size) {
  return end == 0 ? 0 : end - std::min(kLogTail, (end - 1) % chunk_size + 1);
}

Task<bool> is_start_of(Target& target, std::string name, ClusterFile& log, LogLayout layout, bool thorough) {
  const std::unique_ptr<Content> copy = co_await target.open(std::move(name), false);
  const std::uint64_t chunk_size = log.chunk_size();
  const std::uint64_t first = std::max(log.begin(), copy->begin()), end = layout.end_in_log(copy->size());
  if (end > log.size()) co_return false;
  if (end <= first) co_return true;  // nothing is left to compare
  // The bytes of the copy from this offset of the log to the end of its chunk.
  const auto size_from = [&](std::uint64_t at) {
    return layout.in_copy(std::min(end, at - at % chunk_size + chunk_size)) - layout.in_copy(at);
  };
  for (std::uint64_t at = first; thorough && at < end; at += chunk_size) {
    const std::vector<std::uint64_t> hashes = co_await log.hashes(at, size_from(at));
    if (hashes != co_await copy->hashes(layout.in_copy(at), size_from(at))) co_return false;
  }
  if (thorough) co_return true;
  // The tail alone may be nothing but padding. The first record's header has a checksum.
  for (const std::uint64_t start : {tail_start(end, chunk_size), first}) {
    const std::uint64_t size = std::min(kLogTail, size_from(start));
    const Bytes copied = co_await copy->read(layout.in_copy(start), size);
    if (copied != co_await log.read(start, size)) co_return false;
  }
  co_return true;
}

}  // namespace gfs::mirror
