#include "client_cli/splits/split_reader.h"

#include "base/mutant.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/io/open_file.h"
#include "client_cli/client/record_format.h"
#include "client_cli/client/whole/version_reader.h"

namespace gfs::client {
namespace {

constexpr std::uint64_t kSplitBatch = 8 << 20;  // bytes for each request to the master
constexpr std::uint64_t kLongestFrame = kRecordHeader + kRecordMax;

bool starts_with_header(std::string_view bytes) {
  return bytes.size() >= kRecordHeader && record_at(bytes.substr(0, kRecordHeader)).what != RecordFound::What::nothing;
}

}  // namespace

Task<> SplitReader::open() {
  Admin::Parts& parts = filesystem_.parts();
  bus::MountLook::Reply found = co_await look(bus::MountLook::kGaps);
  co_await complete_gaps(&parts.context, &found);
  map_ = map_of(filesystem_.chunk_size(), found);
  co_await check_kept(split_.begin);
  parts.context.layouts.drop_file(split_.file.inode);
  FileInfo info{.path = split_.file.path, .size = split_.file.size, .inode = split_.file.inode};
  file_ = std::make_shared<OpenFile>(parts.context, parts.reader, parts.writer, std::move(info), OpenFile::For::reading,
                                     ChunkReader::End(), map_);
}

Task<std::optional<Record>> SplitReader::next() {
  if (split_.unit == SplitUnit::records) return next_record();
  return split_.unit == SplitUnit::lines ? next_lines() : next_bytes();
}

Task<std::optional<Record>> SplitReader::next_bytes() {
  if (at_ == split_.end) co_return std::nullopt;
  Bytes bytes = co_await read_confirmed(at_, split_.end);
  const std::uint64_t offset = std::exchange(at_, at_ + bytes.size());
  co_return Record{offset, at_, std::move(bytes)};
}

Task<std::optional<Record>> SplitReader::next_lines() {
  if (!line_) line_ = co_await read_line_start();
  const bool is_last = split_.end == split_.file.size;
  while (at_ < split_.end) {
    if (line_->size() > kLineMax)
      co_await fail(Code::too_large, "the line that contains offset {} of {} is longer than {} bytes", at_,
                    split_.file.path, kLineMax);
    const Bytes batch = co_await read_confirmed(at_, split_.end);
    const std::uint64_t offset = at_ - line_->size();
    at_ += batch.size();
    const bool ends_file = is_last && at_ == split_.end && !split_.file.may_grow;
    const std::size_t whole = ends_file ? batch.size() : batch.view().rfind('\n') + 1;  // 0 without a newline
    if (whole == 0) {
      *line_ += batch.view();
      continue;
    }
    std::string lines = std::exchange(*line_, std::string(batch.view().substr(whole)));
    lines += batch.view().substr(0, whole);
    co_return Record{offset, at_ - line_->size(), Bytes::of(std::move(lines))};
  }
  if (is_last && !line_->empty() && on_skipped_) on_skipped_(at_ - line_->size(), line_->size());
  line_->clear();
  co_return std::nullopt;
}

Task<std::optional<Record>> SplitReader::next_record() {
  if (!frames_) {
    const std::uint64_t start = co_await find_record_start();
    frames_.emplace(filesystem_.executor(), std::bind_front(&SplitReader::read_frames, this), start);
    frames_->on_unframed(std::bind_front(&SplitReader::report_unframed, this));
  }
  while (at_ < split_.end && divisible_) {
    std::optional<Record> record = co_await frames_->next();
    if (!record) break;
    divisible_ = check_border_in(*record);
    const std::uint64_t after = record->after;
    at_ = std::max(at_, after);
    if (divisible_ && after > split_.begin && after <= split_.end) co_return record;
  }
  co_await Result<>(divisible_);
  at_ = split_.end;
  co_return std::nullopt;
}

Task<std::string> SplitReader::read_line_start() {
  std::string start;
  std::uint64_t end = split_.begin;
  // These bytes are usually on another machine, so the first read is small.
  for (std::uint64_t size = 4 << 10; end > split_.file.first && start.size() <= kLineMax; size *= 2) {
    const std::uint64_t begin = end - std::min(size, end - split_.file.first);
    std::string text;
    while (begin + text.size() < end) text += (co_await read(begin + text.size(), end)).view();
    const std::size_t newline = text.rfind('\n');
    start.insert(0, text, newline + 1);
    if (newline != std::string::npos) break;
    end = begin;
  }
  co_return start;
}

// A record may contain bytes that look like frames, so a reader cannot start at the next magic. An append never spans
// two chunks. In a copy of the file it can, and the reader goes back by the longest record: whatever it takes for a
// frame there ends before the range.
Task<std::uint64_t> SplitReader::find_record_start() {
  if (MUTANT("split_starts_at_next_frame")) co_return split_.begin;
  const std::uint64_t earliest = split_.begin - std::min(kLongestFrame, split_.begin - split_.file.first);
  const std::uint64_t stored = map_.locate(split_.begin).offset;
  const std::uint64_t border = map_.shown_size(stored - stored % filesystem_.chunk_size());
  if (split_.file.appends && border > earliest) {
    const Bytes first = co_await read(border, std::min(border + kRecordHeader, split_.file.size));
    if (starts_with_header(first.view())) co_return border;
  }
  co_await check_kept(earliest);
  co_return earliest;
}

// The reader of the next chunk is deceived if a copy was appended to, and has an inner frame exactly at the border.
Result<> SplitReader::check_border_in(const Record& record) const {
  const FileMap::Run run = map_.locate(record.offset);
  const std::uint64_t before = std::min(run.size, filesystem_.chunk_size() - run.offset % filesystem_.chunk_size());
  const bool spans_chunks = before >= kRecordHeader && record.offset + before < record.after;
  if (!split_.file.appends || !spans_chunks || !starts_with_header(record.bytes.view().substr(before - kRecordHeader)))
    return {};
  return fail(Code::refused,
              "{} cannot be divided into splits, because the record at offset {} has a frame inside it where a chunk "
              "begins; follow the file instead",
              split_.file.path, record.offset);
}

// Only the bytes after the range can show whether a header near its end starts a record.
Task<Written> SplitReader::read_frames(std::uint64_t offset) {
  const bool ends_at_gap = map_.gap_ends_at(map_.locate(split_.end).offset);
  const std::uint64_t limit = ends_at_gap ? split_.end : std::min(split_.file.size, split_.end + kLongestFrame);
  if (offset >= limit) co_return Written{offset, {}};
  const std::uint64_t end = offset < split_.end ? split_.end : std::min(limit, offset + kFragmentMax);
  Bytes bytes = co_await read_confirmed(offset, end);
  co_return Written{offset, std::move(bytes), 0, map_.locate(offset).offset - offset};
}

void SplitReader::report_unframed(std::uint64_t offset, std::uint64_t size) const {
  const std::uint64_t begin = std::max(offset, split_.begin);
  const std::uint64_t end = std::min(offset + size, split_.end);
  if (begin < end && on_skipped_) on_skipped_(begin, end - begin);
}

Result<> SplitReader::check_kept(std::uint64_t offset) const {
  if (offset >= map_.shown_size(map_.begin())) return {};
  return fail(Code::not_kept, "retention has deleted a part of {} since it was divided into splits", split_.file.path);
}

Task<Bytes> SplitReader::read(std::uint64_t offset, std::uint64_t end) {
  const std::string& path = split_.file.path;
  co_await check_kept(offset);
  const std::uint64_t size = std::min(end - offset, map_.locate(offset).size);
  Result<Bytes> bytes = co_await file_->read(offset, size).outcome();
  if (bytes && bytes->size() == size) co_return std::move(bytes);
  if (bytes || !is_temporary(bytes.error().code)) {  // a change of the file is the better explanation
    (void)co_await look(0);
    if (end > split_.file.synced) co_await check_nothing_lost();
  }
  if (!bytes) co_return std::move(bytes);
  co_return fail(Code::unavailable, "no server has byte {} of {} at the moment", offset + bytes->size(), path);
}

Task<Bytes> SplitReader::read_confirmed(std::uint64_t offset, std::uint64_t end) {
  Bytes bytes = co_await read(offset, std::min(end, offset + kSplitBatch));
  if (offset + bytes.size() > split_.file.synced) co_await check_nothing_lost();
  (void)co_await look(0);
  co_return bytes;
}

Task<bus::MountLook::Reply> SplitReader::look(std::uint32_t wants) {
  const Split::File& file = split_.file;
  VersionReader version(filesystem_, file.path);
  bus::MountLook ask{.inode = file.inode, .wants = wants};
  Result<> found = co_await version.open_now(std::move(ask), VersionReader::Use::attributes).outcome();
  if (!filesystem_.cluster().nil() && filesystem_.cluster() != file.cluster)
    co_await fail(Code::wrong_cluster, "this split of {} belongs to cluster {}", file.path, file.cluster.text());
  if (!found && found.error().code == Code::not_found) co_await fail(file.removed());
  co_await std::move(found);
  co_await file.check_unchanged(version.found());
  co_return version.found();
}

// After a power cut, later appends can take the offsets of those that were not synced.
Task<> SplitReader::check_nothing_lost() {
  const Split::File& file = split_.file;
  Context& context = filesystem_.parts().context;
  const auto last = static_cast<std::uint32_t>(map_.locate(file.size - 1).offset / filesystem_.chunk_size());
  bus::LocateForRead ask{file.inode, last, 1, true};
  Result<bus::LocateForRead::Reply> now =
      co_await context.master.ask(ask, "locate " + file.path, context.deadline(), MasterClient::AnswerFrom::master)
          .outcome();
  if (!now) co_await fail(now.error().code == Code::not_found ? file.removed() : now.error());
  if (now->loss_stamp != file.loss_stamp && !MUTANT("split_ignores_loss"))
    co_await fail(Code::conflict, "{} may have lost unsynced appends since it was divided into splits; divide it again",
                  file.path);
}

}  // namespace gfs::client
