#include "client_cli/client/record_reader.h"

#include <utility>

#include "client_cli/client/record_format.h"

namespace gfs::client {

namespace {

constexpr std::size_t kTurn = 4 << 20;  // bytes searched before other tasks run

}  // namespace

Task<std::optional<Record>> RecordReader::next() {
  while (true) {
    RecordFound found = record_at(buffered());
    co_await looked_at(found.looked);
    if (!buffered().empty() && found.what == RecordFound::What::record) {
      Bytes bytes = Bytes::copy_of(buffered().data() + kRecordHeader, found.size - kRecordHeader);
      Record record{begin_, begin_ + found.size, std::move(bytes), std::exchange(missed_, 0)};
      drop(found.size);
      report_unframed();
      co_return record;
    }
    if (!buffered().empty() && found.what == RecordFound::What::nothing) {
      std::size_t nothing = next_magic(buffered(), 1);
      co_await looked_at(nothing);
      skip(nothing);
      continue;
    }
    Written piece = co_await more();
    missed_ += std::exchange(piece.missed, 0);
    const bool at_end = piece.bytes.empty();
    const bool chunk_ended =
        !at_end && piece.offset / chunk_size_ != begin_ / chunk_size_ && piece.offset != begin_ + buffered().size();
    if (chunk_ended && !buffered().empty()) later_ = piece;
    if (at_end || (chunk_ended && !buffered().empty())) {
      // Appends are atomic: an unfinished record is no record if another one follows it, or if a gap does.
      std::size_t hidden = buffered().empty() ? 0 : co_await later_record();
      if (at_end && hidden == buffered().size()) {
        report_unframed();
        co_return std::optional<Record>();
      }
      skip(hidden);
      continue;
    }
    if (buffered().empty()) begin_ = piece.offset;
    if (used_ > 0) {
      buffer_.erase(0, used_);
      used_ = 0;
    }
    buffer_.append(piece.bytes.view());
  }
}

bool RecordReader::skip_to(std::uint64_t offset) {
  const std::uint64_t first = begin_ - used_;
  if (offset < first || offset - first > buffer_.size()) return false;
  used_ = offset - first;
  begin_ = offset;
  report_unframed();
  return true;
}

Task<Written> RecordReader::more() {
  if (!later_.bytes.empty()) co_return std::exchange(later_, {});
  co_return co_await source_(begin_ + buffered().size());
}

Task<std::size_t> RecordReader::later_record() {
  std::size_t at = 0;
  while (true) {
    const std::size_t from = at;
    at = next_magic(buffered(), from + 1);
    if (at == buffered().size()) co_return at;
    RecordFound found = record_at(buffered().substr(at));
    co_await looked_at(at - from + found.looked);
    if (found.what == RecordFound::What::record) co_return at;
  }
}

Task<> RecordReader::looked_at(std::size_t bytes) {
  looked_ += bytes;
  if (looked_ < kTurn) co_return;
  looked_ = 0;
  co_await executor_.sleep(Duration::zero());
}

void RecordReader::skip(std::size_t size) {
  if (unframed_at_ + unframed_ != begin_) report_unframed();
  if (unframed_ == 0) unframed_at_ = begin_;
  unframed_ += size;
  skipped_ += size;
  drop(size);
}

void RecordReader::report_unframed() {
  const std::uint64_t size = std::exchange(unframed_, 0);
  if (size > 0 && on_unframed_) on_unframed_(unframed_at_, size);
}

void RecordReader::drop(std::size_t size) {
  used_ += size;
  begin_ += size;
  if (used_ < buffer_.size()) return;
  buffer_.clear();
  used_ = 0;
}

}  // namespace gfs::client
