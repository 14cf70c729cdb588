#include "master/log/journal/log_reader.h"

#include <algorithm>

#include "base/disk/zero_padding.h"

namespace gfs::master {

namespace {

// True if a record after the bad one shows that the bad one had been durable. Tries every offset, because the bad
// record's size cannot be trusted.
bool proves_damage(const Bytes& bytes, std::size_t from, const SegmentHeader& segment, std::uint64_t bad_index) {
  const std::size_t end = unpadded_size(bytes.view());
  for (std::size_t at = from; at < end && at + kRecordHeaderSize <= bytes.size(); ++at) {
    Result<RecordHeader> later = decode_record(bytes, at, segment.salt);
    if (later && later->index > bad_index && later->synced >= bad_index) return true;
  }
  return false;
}

Result<SegmentContent> read(const std::string& name, const Bytes& bytes, bool last, std::uint64_t through,
                            std::uint64_t* bad) {
  Result<SegmentContent> content = begin_segment(name, bytes, bad);
  if (!content) return content;
  const Bytes rest = bytes.slice(kSegmentHeaderSize, bytes.size() - kSegmentHeaderSize);
  const SegmentPiece piece = last ? SegmentPiece::rest_of_last : SegmentPiece::rest;
  if (Result<> sound = continue_segment(name, rest, piece, *content, bad, through); !sound)
    return fail(std::move(sound));
  return content;
}

}  // namespace

Result<SegmentContent> begin_segment(const std::string& name, const Bytes& bytes, std::uint64_t* bad) {
  if (bad != nullptr) *bad = parse_segment_name(name);
  Result<SegmentHeader> header = decode_segment_header(bytes);
  if (!header) {
    if (header.error().code == Code::wrong_version)
      return fail(Code::wrong_version, "{}: {}", name, header.error().message);
    return fail(Code::corrupt, "log segment {} is damaged at offset 0, index {}: {}", name, parse_segment_name(name),
                header.error().message);
  }
  if (header->first != parse_segment_name(name)) {
    return fail(Code::corrupt,
                "log segment {} is damaged at offset 0, index {}: its header says that it begins at index {}", name,
                parse_segment_name(name), header->first);
  }
  SegmentContent content;
  content.header = *header;
  content.end = kSegmentHeaderSize;
  content.next = header->first;
  content.before = header->crc;
  return content;
}

Result<> continue_segment(const std::string& name, const Bytes& bytes, SegmentPiece piece, SegmentContent& content,
                          std::uint64_t* bad, std::uint64_t through) {
  content.records.clear();
  for (std::size_t at = 0; at < bytes.size() && content.next <= through;) {
    Result<RecordHeader> record = decode_record(bytes, at, content.header.salt);
    std::string wrong;
    if (!record) {
      wrong = record.error().message;
    } else if (record->index != content.next) {
      wrong = fmt::format("a record with index {} is there", record->index);
    } else if (record->before != content.before || record->epoch != content.header.epoch) {
      wrong = "the record does not follow the one before it";
    }
    if (!wrong.empty()) {
      if (piece == SegmentPiece::inner) break;
      content.only_zeros = unpadded_size(bytes.view()) <= at;
      if (piece == SegmentPiece::rest || (record && !content.only_zeros) ||
          proves_damage(bytes, at + 1, content.header, content.next)) {
        if (bad != nullptr) *bad = content.next;
        return fail(Code::corrupt, "log segment {} is damaged at offset {}, index {}: {}", name, content.end,
                    content.next, wrong);
      }
      content.torn = true;
      content.torn_reason = wrong;
      break;
    }
    content.end += kRecordHeaderSize + record->size;
    content.records.push_back({*record, bytes.slice(at + kRecordHeaderSize, record->size), content.end});
    content.before = record->crc;
    ++content.next;
    at += kRecordHeaderSize + record->size;
  }
  return {};
}

Result<SegmentContent> read_segment(const std::string& name, const Bytes& bytes, bool last, std::uint64_t* bad) {
  return read(name, bytes, last, UINT64_MAX, bad);
}

Result<SegmentContent> read_segment_up_to(const std::string& name, const Bytes& bytes, std::uint64_t through) {
  Result<SegmentContent> content = read(name, bytes, false, through, nullptr);
  if (!content) return content;
  const std::uint64_t last = content->header.first - 1 + content->records.size();
  if (last >= through) return content;
  return fail(Code::corrupt, "log segment {} ends with index {}", name, last);
}

}  // namespace gfs::master
