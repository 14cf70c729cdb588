#include "master/log/journal/log_store.h"

#include <algorithm>

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/log/journal/segment_stream.h"

namespace gfs::master {

namespace {

const std::string kDirectory = "log";
constexpr std::size_t kRestEvery = 4 << 20;
constexpr std::size_t kReadPiece = 16 << 20;

std::string path_of(const std::string& name) { return kDirectory + "/" + name; }

// Advice for the operator of a log that cannot be read from an index on.
std::string cut_advice(std::uint64_t index) {
  if (index <= 1) return {};
  return fmt::format(
      "if there is no copy to restore: gfs-cli log repair DIR --cut-at {0} drops everything after index {0}",
      index - 1);
}

Task<Bytes> read_whole(std::shared_ptr<File> file) {
  std::uint64_t size = co_await file->size();
  std::string whole;
  whole.reserve(size);
  while (whole.size() < size) {
    Bytes piece = co_await file->read(whole.size(), std::min<std::uint64_t>(kReadPiece, size - whole.size()));
    if (piece.empty()) break;
    whole += piece.view();
  }
  co_return Bytes::of(std::move(whole));
}

// After a failed sync the bytes may be on the disk. So its error is never no_space, which says that nothing happened.
Task<> sync_file(std::shared_ptr<File> file, std::string path) {
  Result<> synced = co_await file->sync().outcome();
  if (!synced) co_await fail(Code::io_error, "{} cannot be synced: {}", path, synced.error().text());
}

Task<> sync_names(Disk& disk, std::string path) {
  Result<> synced = co_await disk.sync_directory(path).outcome();
  if (!synced) co_await fail(Code::io_error, "the directory of the log cannot be synced: {}", synced.error().text());
}

}  // namespace

LogStore::LogStore(Disk& disk, Random& random, Settings settings) : disk_(disk), random_(random), settings_(settings) {}

Task<> LogStore::format(ClusterId cluster, std::uint64_t epoch) { co_await begin_at(cluster, epoch, 1); }

Task<> LogStore::begin_at(ClusterId cluster, std::uint64_t epoch, std::uint64_t first) {
  cluster_ = cluster;
  epoch_ = epoch;
  co_await disk_.make_directories(kDirectory);
  co_await sync_names(disk_, "");
  co_await create_segment(first);
}

Task<bool> LogStore::is_unused(Disk& disk) {
  bool exists = co_await disk.exists(kDirectory);
  if (!exists) co_return true;
  std::vector<Disk::Entry> entries = co_await disk.list(kDirectory);
  for (const Disk::Entry& entry : entries) {
    if (entry.is_directory || entry.name != segment_name(1) || entry.size > kSegmentHeaderSize) co_return false;
  }
  co_return true;
}

Task<> LogStore::list_segments() {
  segments_.clear();
  bool exists = co_await disk_.exists(kDirectory);
  if (exists) {
    std::vector<Disk::Entry> entries = co_await disk_.list(kDirectory);
    for (const Disk::Entry& entry : entries) {
      if (entry.is_directory || parse_segment_name(entry.name) == 0) {
        co_await fail(Code::corrupt, "{} is not a log segment", path_of(entry.name));
      }
      segments_.push_back(parse_segment_name(entry.name));  // sorted by name: by first index
    }
  }
}

Task<> LogStore::open(ClusterId cluster, std::uint64_t epoch, std::uint64_t after, Replay replay, Rest rest) {
  cluster_ = cluster;
  epoch_ = epoch;
  must_reach_ = std::max(must_reach_, after);
  co_await list_segments();
  if (segments_.empty()) {
    const std::string advice = cut_advice(after + 1);
    co_await with_advice(advice, fail(Code::corrupt, "the log is missing: {} has no segments, index {} is expected",
                                      kDirectory, after + 1));
  }
  std::size_t first = 0;
  while (first + 1 < segments_.size() && segments_[first + 1] <= after + 1) ++first;
  if (segments_[first] > after + 1) {
    const std::string advice = cut_advice(after + 1);
    co_await with_advice(advice, fail(Code::corrupt, "a log segment is missing: {} follows where index {} is expected",
                                      path_of(segment_name(segments_[first])), after + 1));
  }
  last_index_ = segments_[first] - 1;
  header_.epoch = 0;
  for (std::size_t i = first; i < segments_.size(); ++i) {
    if (segments_[i] != last_index_ + 1) {
      const std::string advice = cut_advice(last_index_ + 1);
      co_await with_advice(advice,
                           fail(Code::corrupt, "a log segment is missing: {} follows where index {} is expected",
                                path_of(segment_name(segments_[i])), last_index_ + 1));
    }
    co_await read_segment_file(segment_name(segments_[i]), i + 1 == segments_.size(), after, replay, rest);
  }
  synced_ = last_index_;
  epoch_ = header_.epoch;
}

Result<> LogStore::check_reach(const std::string& path) const {
  if (last_index_ >= must_reach_) return {};
  return with_advice(
      cut_advice(must_reach_ + 1),
      fail(Code::corrupt,
           "the log ends with index {} in {}, but there is a checkpoint of index {}: records are missing", last_index_,
           path, must_reach_));
}

Task<> LogStore::read_segment_file(std::string name, bool last, std::uint64_t after, const Replay& replay,
                                   const Rest& rest) {
  std::string path = path_of(name);
  std::shared_ptr<File> file = co_await disk_.open(path, last ? Disk::Mode::write : Disk::Mode::read);
  const std::uint64_t size = co_await file->size();
  const Bytes head = co_await file->read(0, kSegmentHeaderSize);
  // The first segment was complete before the directory got its identity: if it is not complete now, ops are lost.
  if (last && last_index_ > 0 && size <= kSegmentHeaderSize && !decode_segment_header(head) &&
      decode_segment_header(head).error().code == Code::malformed) {
    // The process died while it made this segment, which never had a record.
    co_await check_reach(path);
    log::warn("log_segment_unfinished", {{"file", path}, {"index", last_index_ + 1}});
    co_await create_segment(last_index_ + 1);
    co_return;
  }
  SegmentStream stream(file, name, size, last);
  const SegmentContent& content = stream.content();
  std::size_t since_rest = 0;
  do {
    const bool is_header = content.end == 0;
    Result<> read = co_await stream.advance().outcome();
    if (!read && read.error().code == Code::corrupt)
      read.error().advice = cut_advice(std::max(stream.damaged(), after + 1));
    co_await std::move(read);
    if (is_header) co_await check_header(content.header, path);
    header_ = content.header;
    for (const LogRecord& record : content.records) {
      co_await check_record(record, after, path, replay);
      if (record.header.index > after) bytes_ += kRecordHeaderSize + record.op.size();
      checks_.note(record.header.index, record.header.crc);
      term_ = std::max<std::uint64_t>(record.header.term, 1);
      last_index_ = record.header.index;
      since_rest += record.op.size();
      if (!rest || since_rest < kRestEvery) continue;
      since_rest = 0;
      co_await rest();
    }
  } while (!stream.has_ended());
  before_ = content.before;
  if (!last) co_return;
  co_await check_reach(path);
  file_ = std::move(file);
  end_ = content.end;
  padding_.note_cut();
  if (content.torn && !content.only_zeros) {
    log::warn("log_tail_cut", {{"file", path},
                               {"offset", end_},
                               {"index", last_index_ + 1},
                               {"bytes", size - end_},
                               {"why", content.torn_reason}});
  }
  if (content.torn) co_await file_->truncate(end_);
  // The end of the log may be in memory only, or marked as clean after a failed sync: it is written again, then synced.
  co_await stream.rewrite_end();
  co_await sync_file(file_, path);
  co_await sync_names(disk_, kDirectory);
}

Result<> LogStore::check_header(const SegmentHeader& header, const std::string& path) const {
  if (header.cluster != cluster_) {
    return fail(Code::wrong_cluster, "log segment {} belongs to cluster {}, this directory to {}", path, header.cluster,
                cluster_);
  }
  if (header.epoch >= header_.epoch && header.epoch <= epoch_) return {};
  return fail(Code::corrupt, "log segment {} is damaged at offset 0, index {}: its epoch is {}, {}", path, header.first,
              header.epoch,
              header.epoch > epoch_
                  ? fmt::format("that of this directory {}: the directory is a mix of several", epoch_)
                  : fmt::format("that of the segment before it {}", header_.epoch));
}

Result<> LogStore::check_record(const LogRecord& record, std::uint64_t after, const std::string& path,
                                const Replay& replay) const {
  const std::uint64_t index = record.header.index;
  Result<> good;
  if (index == after && joined_epoch_ != 0 && record.header.epoch != joined_epoch_) {
    good = fail(Code::corrupt, "its epoch is {}, that of the checkpoint of this index {}", record.header.epoch,
                joined_epoch_);
  }
  if (good && index > after) good = replay(record);
  if (good) return {};
  if (good.error().code == Code::wrong_version)
    return fail(Code::wrong_version, "log segment {}, index {}: {}", path, index, good.error().message);
  return with_advice(cut_advice(index),
                     fail(Code::corrupt, "log segment {} is damaged at offset {}, index {}: {}", path,
                          record.end - record.op.size() - kRecordHeaderSize, index, good.error().message));
}

Task<> LogStore::remove_padding() {
  if (file_ && padding_.extends_beyond(end_)) co_await settle(segment_name(header_.first), end_);
}

Task<> LogStore::create_segment(std::uint64_t first) {
  CHECK(first > last_index_, "a new segment replaces none that has entries");
  if (!MUTANT("log_padding_stays")) co_await remove_padding();
  SegmentHeader header{cluster_, epoch_, first, random_.next(), 0};
  std::string text = encode_segment_header(header);
  std::size_t size = text.size();
  std::shared_ptr<File> file = co_await disk_.open(path_of(segment_name(first)), Disk::Mode::write);
  co_await file->truncate(0);
  co_await file->write(0, Bytes::of(std::move(text)));
  if (!MUTANT("skip_log_sync")) co_await sync_file(file, path_of(segment_name(first)));
  if (!MUTANT("skip_log_sync")) co_await sync_names(disk_, kDirectory);
  file_ = std::move(file);
  header_ = header;
  before_ = header.crc;
  end_ = size;
  ending_ = false;
  padding_.note_cut();
  if (segments_.empty() || segments_.back() != first) segments_.push_back(first);
}

Task<std::uint64_t> LogStore::append(const std::vector<std::string>* ops) {
  if ((end_ >= settings_.segment_max || ending_) && end_ > kSegmentHeaderSize) {
    Result<> rotated = co_await create_segment(last_index_ + 1).outcome();
    if (!rotated && (rotated.error().code == Code::no_space || rotated.error().code == Code::overloaded)) {
      // open() knows how to handle an unfinished segment without records, and the next attempt begins it again.
      co_await fail(Code::no_space, "the log cannot begin a new segment: {}", rotated.error().message);
    }
    co_await std::move(rotated);
  }
  co_await write(ops);
  co_return last_index_;
}

Task<> LogStore::begin_epoch(std::uint64_t epoch) {
  if (header_.epoch == epoch) co_return;
  if (end_ == kSegmentHeaderSize) {
    // The segment of the new epoch needs another name, so the old one gets a record.
    PROBE("an epoch ends with a mark");
    const std::vector<std::string> nothing{std::string()};
    co_await write(&nothing);
  }
  epoch_ = epoch;
  co_await create_segment(last_index_ + 1);
}

Task<> LogStore::mark() {
  if (synced_ == 0 || end_ == kSegmentHeaderSize) co_return;
  if (end_ >= settings_.segment_max || ending_)
    co_return;  // the next segment may have been begun already, at this index
  const std::vector<std::string> nothing{std::string()};
  co_await write(&nothing);
}

Task<> LogStore::write(const std::vector<std::string>* ops) {
  if (broken_) co_await fail(Code::io_error, "the directory of the log could not be synced");
  std::size_t bytes = ops->size() * kRecordHeaderSize;
  for (const std::string& op : *ops) bytes += op.size();
  std::string batch;
  batch.reserve(bytes);
  std::uint64_t index = last_index_;
  std::uint32_t before = before_;
  std::vector<std::uint32_t> crcs;
  crcs.reserve(ops->size());
  for (const std::string& op : *ops) {
    RecordHeader header;
    header.before = before;
    header.epoch = epoch_;
    header.term = term();
    header.index = ++index;
    header.synced = synced_;
    if (open_after_ && *open_after_ < synced_) header.open = static_cast<std::uint32_t>(synced_ - *open_after_);
    append_record(batch, header, header_.salt, op);
    before = header.crc;
    crcs.push_back(header.crc);
  }
  std::uint64_t size = batch.size();
  co_await padding_.prepare(*file_, {end_, size});
  Result<> written = MUTANT("skip_log_sync")
                         ? co_await file_->write(end_, Bytes::of(std::move(batch))).outcome()
                         : co_await file_->write_durably(end_, Bytes::of(std::move(batch))).outcome();
  if (!written && written.error().code == Code::no_space) {
    // Part of the batch may be in the file. It is cut off durably before the callers learn that nothing happened.
    co_await settle(segment_name(header_.first), end_);
    co_await std::move(written);
  }
  co_await std::move(written);
  end_ += size;
  bytes_ += size;
  before_ = before;
  for (std::uint32_t crc : crcs) checks_.note(++last_index_, crc);
  synced_ = last_index_;
}

Task<> LogStore::remove_segments_after(std::uint64_t index) {
  while (!segments_.empty() && segments_.back() > index) {
    co_await remove_if_there(disk_, path_of(segment_name(segments_.back())));
    co_await sync_names(disk_, kDirectory);
    segments_.pop_back();
  }
}

Task<> LogStore::cut_after(std::uint64_t index) {
  if (index >= last_index_) co_return;
  CHECK(index + 1 >= first_index(), "the log is not cut before its beginning");
  PROBE("a master cut entries off its log that were never committed");
  co_await remove_segments_after(index + 1);
  co_await reopen_at(index);
}

Task<> LogStore::reopen_at(std::uint64_t index) {
  const std::string name = segment_name(segments_.back());
  std::shared_ptr<File> file = co_await disk_.open(path_of(name), Disk::Mode::write);
  Bytes bytes = co_await read_whole(file);
  const SegmentHeader header = (co_await begin_segment(name, bytes, nullptr)).header;
  std::uint64_t end = kSegmentHeaderSize;
  std::uint32_t before = header.crc;
  std::uint64_t term = term_;
  if (index >= header.first) {
    const SegmentContent content = co_await read_segment_up_to(name, bytes, index);
    end = content.end;
    before = content.records.back().header.crc;
    term = std::max<std::uint64_t>(content.records.back().header.term, 1);
  }
  file_ = std::move(file);
  header_ = header;
  co_await settle(name, end);
  last_index_ = index;
  synced_ = std::min(synced_, index);
  term_ = term;
  end_ = end;
  before_ = before;
  checks_.cut(index);
}

Task<> LogStore::begin_after(ClusterId cluster, std::uint64_t epoch, std::uint64_t index) {
  file_.reset();
  co_await list_segments();
  co_await remove_segments_after(0);
  last_index_ = synced_ = index;
  co_await begin_at(cluster, epoch, index + 1);
}

LogStore::Segment LogStore::segment_of(std::uint64_t index) const {
  auto next = std::ranges::upper_bound(segments_, index);
  if (next == segments_.begin() || index > last_index_) return {};
  return describe(next - 1);
}

LogStore::Segment LogStore::segment_after(std::uint64_t index) const {
  auto segment = std::ranges::upper_bound(segments_, index);
  return segment == segments_.end() ? Segment{} : describe(segment);
}

LogStore::Segment LogStore::describe(std::vector<std::uint64_t>::const_iterator segment) const {
  const auto next = segment + 1;
  return {path_of(segment_name(*segment)), *segment, next == segments_.end() ? last_index_ : *next - 1};
}

// Removes segments in order, each durably, so that no power cut leaves a gap.
Task<> LogStore::trim(std::uint64_t through) {
  while (segments_.size() > 1 && segments_[1] <= through + 1) {
    co_await remove_if_there(disk_, path_of(segment_name(segments_.front())));
    segments_.erase(segments_.begin());
    Result<> synced = co_await sync_names(disk_, kDirectory).outcome();
    broken_ = broken_ || !synced;  // the name of a new segment may be lost
    co_await std::move(synced);
  }
}

Task<> LogStore::settle(std::string name, std::uint64_t size) {
  Result<> cut = co_await file_->truncate(size).outcome();
  if (cut) cut = co_await file_->sync().outcome();
  if (!cut) {
    co_await fail(Code::io_error, "{} cannot be cut back to {} bytes: {}", path_of(name), size, cut.error().message);
  }
  padding_.note_cut();
}

}  // namespace gfs::master
