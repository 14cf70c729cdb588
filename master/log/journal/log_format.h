// The master's log on disk, shared by reader and writer. docs/reference/formats.md has an example.
//
//   log/<first index, 16 hex digits>.log
//   segment := header record*
//   header  := magic "GFSLOG\n\0"  format u32  crc u32  cluster 16 bytes  epoch u64  first index u64  salt u64
//   record  := size u32  crc u32  before u32  open u32  epoch u64  term u64  index u64  synced u64  op[size]
//
// Little-endian. `crc` is the CRC32C of everything after it in the record, seeded with the segment's salt. So a record
// of another segment, or an older one at the same place, does not verify. `before` repeats the crc of the previous
// record (of the header, for the first). This chain reveals a missing or exchanged record. Yet each record verifies by
// itself, so records after a damaged one can be found.
//
// `synced` is the highest index that was known to be durable when the record was written. A bad record with an index up
// to the `synced` of any later record is damage. Otherwise it is the torn tail of a batch that was never acknowledged.
//
// `open`: how many of the entries up to `synced` were not known to be committed yet. 0 with a master alone, which commits
// what is durable.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/id.h"
#include "base/result.h"

namespace gfs::master {

inline constexpr std::string_view kLogMagic{"GFSLOG\n\0", 8};
inline constexpr std::uint32_t kLogFormat = 1;
inline constexpr std::size_t kSegmentHeaderSize = 8 + 4 + 4 + 16 + 8 + 8 + 8;
inline constexpr std::size_t kRecordHeaderSize = 4 * 4 + 4 * 8;
inline constexpr std::size_t kRecordMax = 1 << 20;
static_assert(kSegmentHeaderSize == 56 && kRecordHeaderSize == 48, "sizes on disk never change within a format");

struct SegmentHeader {
  ClusterId cluster;
  std::uint64_t epoch = 0;
  std::uint64_t first = 0;
  std::uint64_t salt = 0;
  std::uint32_t crc = 0;  // set by encode and decode
};

struct RecordHeader {
  std::uint32_t size = 0;
  std::uint32_t crc = 0;
  std::uint32_t before = 0;
  std::uint64_t epoch = 0;
  std::uint64_t term = 0;
  std::uint64_t index = 0;
  std::uint64_t synced = 0;
  std::uint32_t open = 0;

  // Entries up to here were known to be committed.
  std::uint64_t committed() const { return synced - std::min<std::uint64_t>(synced, open); }
};

std::string encode_segment_header(SegmentHeader& header);
// malformed (too short, wrong magic or checksum) or wrong_version.
Result<SegmentHeader> decode_segment_header(const Bytes& bytes);

// Sets header.size and header.crc.
void append_record(std::string& text, RecordHeader& header, std::uint64_t salt, std::string_view op);
// The verified record at `offset`; malformed if there is none.
Result<RecordHeader> decode_record(const Bytes& bytes, std::size_t offset, std::uint64_t salt);

std::string segment_name(std::uint64_t first);
// 0 if it is no name of a segment.
std::uint64_t parse_segment_name(std::string_view name);

}  // namespace gfs::master
