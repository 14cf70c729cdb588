#include "chunkserver/journal/journal_end.h"

#include "base/mutant.h"

namespace gfs::chunkserver {

JournalEnd JournalEnd::of(const SegmentSizes& segments, Lsn oldest, Lsn newest) {
  JournalEnd end{oldest, newest};
  for (const auto& [first, size] : segments) {
    if (first < oldest || first > newest || size <= kSegmentHeaderSize) continue;
    (first == newest ? end.newest_bytes : end.earlier_bytes) += size - kSegmentHeaderSize;
  }
  return end;
}

Result<> JournalEnd::check(const SegmentSizes& found) const {
  if (MUTANT("journal_end_not_checked")) return {};
  const JournalEnd left = of(found, oldest, newest);
  if (left.newest_bytes < newest_bytes)
    return fail(Code::corrupt, "{} lacks {} bytes of records", journal_path(newest), newest_bytes - left.newest_bytes);
  if (left.earlier_bytes >= earlier_bytes) return {};
  return fail(Code::corrupt, "{} and the segments after it lack {} bytes of records", journal_path(oldest),
              earlier_bytes - left.earlier_bytes);
}

}  // namespace gfs::chunkserver
