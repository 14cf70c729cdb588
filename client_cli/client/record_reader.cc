#include "client_cli/client/record_reader.h"

#include <ranges>
#include <utility>

#include "client_cli/client/io/open_file.h"
#include "client_cli/client/record_format.h"

namespace gfs::client {

namespace {

constexpr std::size_t kTurn = 4 << 20;  // bytes searched before other tasks run

bool has_header(std::string_view bytes) {
  return bytes.size() >= kRecordHeader && record_at(bytes.substr(0, kRecordHeader)).what != RecordFound::What::nothing;
}

// A record's `after` need not be at another record, in a file that has other bytes too.
Task<bool> ends_record(std::shared_ptr<File> file, std::uint64_t offset) {
  const std::uint64_t most = std::min<std::uint64_t>(offset - file->info().begin, kRecordHeader + kRecordMax);
  for (std::uint64_t size = 0; size < most;) {
    size = std::min(most, std::max(kBlockSize, 16 * size));
    const Bytes before = co_await file->read(offset - size, size);
    const std::string_view bytes = before.view();
    for (std::size_t at = next_magic(bytes, 0); at < bytes.size(); at = next_magic(bytes, at + 1)) {
      const std::string_view rest = bytes.substr(at);
      if (has_header(rest) && record_at(rest.substr(0, kRecordHeader)).size == rest.size()) co_return true;
    }
  }
  co_return false;
}

Task<bool> is_record_border(std::shared_ptr<File> file, std::uint64_t offset) {
  if (offset <= file->info().begin || offset == file->size()) co_return true;
  const Bytes next = co_await file->read(offset, kRecordHeader);
  if (has_header(next.view())) co_return true;
  co_return co_await ends_record(std::move(file), offset);
}

Task<bool> is_valid_start(std::shared_ptr<File> file, std::uint64_t offset) {
  if (offset <= file->size()) co_return co_await is_record_border(std::move(file), offset);
  const std::uint64_t converted = static_cast<const OpenFile&>(*file).map().shown_size(offset);
  if (converted > file->size() || file->in_doubt()) co_return true;
  const bool is_old = co_await is_record_border(std::move(file), converted);
  co_return !is_old;
}

}  // namespace

Task<> check_record_offset(std::shared_ptr<File> file, std::uint64_t offset) {
  Result<bool> valid = co_await is_valid_start(file, offset).outcome();
  if (!valid && valid.error().code != Code::not_kept) co_await fail(std::move(valid));
  if (valid.value_or(true)) co_return;
  co_await fail(Code::invalid_argument,
                "no record of {} begins at offset {}; if gfs 0.7.0 or earlier gave that offset, convert it with "
                "`gfs-cli stat --old-offset`",
                file->info().path, offset);
}

Task<std::optional<Record>> RecordReader::next() {
  while (true) {
    RecordFound found = record_at(buffered());
    co_await looked_at(found.looked);
    if (!buffered().empty() && found.what == RecordFound::What::record) {
      Bytes bytes = Bytes::copy_of(buffered().data() + kRecordHeader, found.size - kRecordHeader);
      Record record{begin_, begin_ + found.size, std::move(bytes), std::exchange(missed_, 0)};
      record.addresses = {address_of(record.offset), address_of(record.after - 1) + 1};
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
    const bool interrupted = !at_end && !buffered().empty() && piece.offset != begin_ + buffered().size();
    if (interrupted) later_ = piece;
    if (at_end || interrupted) {
      // Appends are atomic: an unfinished record is no record if another one follows it, or if a hole does.
      std::size_t hidden = buffered().empty() ? 0 : co_await later_record();
      if (at_end && hidden == buffered().size()) {
        report_unframed();
        co_return std::optional<Record>();
      }
      skip(hidden);
      continue;
    }
    add(piece);
  }
}

void RecordReader::add(const Written& piece) {
  if (buffered().empty()) {
    begin_ = piece.offset;
    runs_.clear();
  }
  buffer_.erase(0, std::exchange(used_, 0));
  buffer_.append(piece.bytes.view());
  if (runs_.empty() || runs_.back().gaps != piece.gaps) runs_.push_back({piece.offset, piece.gaps});
  while (runs_.size() > 1 && runs_[1].offset <= begin_) runs_.pop_front();
}

std::uint64_t RecordReader::address_of(std::uint64_t offset) const {
  return offset + std::prev(std::ranges::upper_bound(runs_, offset, {}, &Run::offset))->gaps;
}

bool RecordReader::skip_to_address(std::uint64_t address) {
  const std::uint64_t first = begin_ - used_;
  std::uint64_t end = first + buffer_.size();
  for (const Run& run : runs_ | std::views::reverse) {
    if (address >= std::max(first, run.offset) + run.gaps && address <= end + run.gaps) {
      begin_ = address - run.gaps;
      used_ = begin_ - first;
      report_unframed();
      return true;
    }
    end = run.offset;
  }
  return false;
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
