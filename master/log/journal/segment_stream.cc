#include "master/log/journal/segment_stream.h"

#include <algorithm>

namespace gfs::master {

namespace {

constexpr std::uint64_t kStreamPiece = 4 * kRecordMax;
// Kernels drop whole pages after a failed sync.
constexpr std::uint64_t kRewriteBorder = 64 << 10;

}  // namespace

Task<Bytes> SegmentStream::read_next(std::uint64_t size) {
  size = std::min(size, size_ - content_.end);
  Bytes bytes = co_await file_->read(content_.end, size);
  if (bytes.size() < size) co_await fail(Code::io_error, "log segment {} became shorter while it was read", name_);
  co_return bytes;
}

Task<> SegmentStream::advance() {
  const std::uint64_t offset = content_.end;
  if (offset == 0) {
    const Bytes header = co_await read_next(kSegmentHeaderSize);
    content_ = co_await begin_segment(name_, header, &damaged_);
    co_return keep(0, header);
  }
  Bytes bytes = co_await read_next(kStreamPiece);
  co_await continue_segment(name_, bytes, SegmentPiece::inner, content_, &damaged_);
  if (content_.records.empty()) {
    // Only the records after a bad one can tell damage from an unfinished write.
    bytes = co_await read_next(size_);
    co_await continue_segment(name_, bytes, last_ ? SegmentPiece::rest_of_last : SegmentPiece::rest, content_,
                              &damaged_);
  }
  keep(offset, bytes.slice(0, content_.end - offset));
}

void SegmentStream::keep(std::uint64_t offset, const Bytes& bytes) {
  if (!last_ || bytes.empty()) return;
  kept_.push_back({offset, bytes});
  for (const LogRecord& record : content_.records) {
    unsure_.emplace_back(record.header.index, record.end);
    for (; !unsure_.empty() && unsure_.front().first <= record.header.synced; unsure_.pop_front())
      sure_end_ = unsure_.front().second;
  }
  const std::uint64_t from = sure_end_ - sure_end_ % kRewriteBorder;
  while (!kept_.empty() && kept_.front().offset + kept_.front().bytes.size() <= from) kept_.pop_front();
}

Task<> SegmentStream::rewrite_end() {
  const std::uint64_t from = sure_end_ - sure_end_ % kRewriteBorder;
  std::string again;
  for (const Piece& piece : kept_) again += piece.bytes.view().substr(from - std::min(from, piece.offset));
  if (!again.empty()) co_await file_->write(from, Bytes::of(std::move(again)));
}

}  // namespace gfs::master
