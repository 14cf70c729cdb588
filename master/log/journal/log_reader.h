// Reads the bytes of one segment: returns its records, or what is wrong with them. Pure; a fuzz target.
#pragma once

#include <cstdint>
#include <vector>

#include "master/log/journal/log_format.h"

namespace gfs::master {

struct LogRecord {
  RecordHeader header;
  Bytes op;
  std::uint64_t end = 0;  // offset of the next record
};

struct SegmentContent {
  SegmentHeader header;
  std::vector<LogRecord> records;
  std::uint64_t end = 0;    // of the last good record
  bool torn = false;        // the bytes after `end` are an unfinished write, to be cut off
  bool only_zeros = false;  // they are all zeros, which the writer keeps ahead of its records
  std::string torn_reason;
  std::uint64_t next = 0;    // the index of the record at `end`
  std::uint32_t before = 0;  // the crc that it must follow
};

// `last`: this is the last segment, the only one that may be torn. `name` is for messages.
// corrupt, with file, offset, index and reason; `bad` is set to the index. wrong_version.
Result<SegmentContent> read_segment(const std::string& name, const Bytes& bytes, bool last,
                                    std::uint64_t* bad = nullptr);

// For a segment that is read piece by piece: its header, without records.
Result<SegmentContent> begin_segment(const std::string& name, const Bytes& bytes, std::uint64_t* bad);
// An inner piece ends before its first incomplete or damaged record, without an error.
enum class SegmentPiece : std::uint8_t { inner, rest, rest_of_last };
// Replaces `content.records` by those of `bytes`, which begin at `content.end`. Errors are those of read_segment().
Result<> continue_segment(const std::string& name, const Bytes& bytes, SegmentPiece piece, SegmentContent& content,
                          std::uint64_t* bad, std::uint64_t through = UINT64_MAX);

// As read_segment(), up to the record `through`; what follows is ignored. Also corrupt if there is no such record.
Result<SegmentContent> read_segment_up_to(const std::string& name, const Bytes& bytes, std::uint64_t through);

}  // namespace gfs::master
