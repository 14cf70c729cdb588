// JournalEnd: proves that the journal has all its segments, and where it ends.
//
//   DATA/journal_end   an EndMarker: the oldest segment, the newest one, the bytes of records before the newest one,
//                      and the durable bytes of records in it
//
// Lsns cannot prove this, because failed writes leave gaps between them.
#pragma once

#include <map>

#include "base/disk/end_marker.h"
#include "chunkserver/journal/journal_record.h"

namespace gfs::chunkserver {

// By first lsn: the offset after the last record.
using SegmentSizes = std::map<Lsn, std::uint64_t>;

struct JournalEnd {
  // Describes the segments from `oldest` to `newest`.
  static JournalEnd of(const SegmentSizes& segments, Lsn oldest, Lsn newest);
  static JournalEnd from(const EndMarker::Numbers& numbers) { return {numbers[0], numbers[1], numbers[2], numbers[3]}; }
  EndMarker::Numbers numbers() const { return {oldest, newest, earlier_bytes, newest_bytes, 0}; }
  // Fails with corrupt if records are missing from these segments.
  Result<> check(const SegmentSizes& found) const;

  Lsn oldest = 0, newest = 0;
  std::uint64_t earlier_bytes = 0, newest_bytes = 0;
};

}  // namespace gfs::chunkserver
