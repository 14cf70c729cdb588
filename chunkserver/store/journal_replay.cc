#include "chunkserver/store/journal_replay.h"

#include <algorithm>

#include "base/disk/small_file.h"
#include "base/log.h"
#include "base/mutant.h"
#include "chunkserver/store/damaged_files.h"

namespace gfs::chunkserver {

namespace {

// What may be in memory only is written again from such an offset on: kernels drop whole pages after a failed sync.
constexpr std::uint64_t kRewriteBorder = 64 << 10;
constexpr int kSegmentReads = 3;  // an error that passes must not put a whole disk in doubt

Task<Bytes> read_patiently(Disk* disk, std::string path, std::uint64_t size) {
  const std::shared_ptr<File> file = co_await disk->open(std::move(path), Disk::Mode::read);
  for (int attempt = 1;; ++attempt) {
    Result<Bytes> bytes = co_await file->read(0, size).outcome();
    if (bytes || attempt == kSegmentReads) co_return std::move(bytes);
  }
}

}  // namespace

Task<> JournalReplay::list() {
  const std::vector<Disk::Entry> entries = co_await disk_.list("journal");
  for (const Disk::Entry& entry : entries) {
    const Lsn first = handle_in_name(entry.name, ".log").value_or(ChunkHandle()).value;
    if (first == 0 || entry.is_directory) {
      log::warn("foreign_file_ignored", {{"path", "journal/" + entry.name}});
      continue;
    }
    if (first_segment_ == 0) first_segment_ = first;
    last_lsn_ = first - 1;
    const Result<Bytes> read = co_await read_patiently(&disk_, journal_path(first), kSegmentHeaderSize).outcome();
    if (!read && !is_damage(read.error())) co_await fail(read.error());
    const Bytes header = read.value_or(Bytes());
    // This may be any segment, not only the last one: the journal may continue in the segment before it.
    if (entry.size <= kSegmentHeaderSize && never_begun(first, header)) {
      empty_[first] = false;
      continue;
    }
    for (auto& [empty, had_records] : empty_) had_records = true;
    segments_[first] = entry.size;
    if (!keeps_index(first, header)) unaware_ = first;
    if (ignores_end(first, header)) last_without_marker_ = first;
  }
}

Task<> JournalReplay::read(std::function<void(SegmentContents)> take) {
  if (co_await has_journal_damage(&disk_)) co_await note_damage("an earlier start has found damage");
  for (auto& [first, size] : segments_) {
    Result<SegmentContents> read = co_await read_intact(first, first == segments_.rbegin()->first).outcome();
    if (!read && is_damage(read.error())) {
      co_await note_damage(read.error().message);
      read = co_await read_damaged(first).outcome();
    }
    SegmentContents contents = co_await std::move(read);
    size = contents.end;
    const Lsn last = contents.entries.empty() ? 0 : contents.entries.back().lsn;
    for (auto& [empty, had_records] : empty_) had_records = had_records && (empty < first || empty > last);
    // No new segment may take the name of a damaged one, or of one that shows that an older program has run.
    last_lsn_ = std::max({last_lsn_, last, damaged_ || !contents.marks_synced ? first : 0});
    take(std::move(contents));
  }
  co_await check_end();
  for (const auto& [first, had_records] : empty_) {
    if (had_records) co_await note_damage(journal_path(first) + " is empty");
    co_await disk_.remove(journal_path(first));
  }
  if (!damaged_) std::erase_if(segments_, [](const auto& one) { return one.second == 0; });
}

Task<SegmentContents> JournalReplay::read_intact(Lsn first, bool last) {
  const std::string path = journal_path(first);
  const Bytes bytes = co_await read_patiently(&disk_, path, segments_[first]);
  SegmentContents contents = co_await read_segment(path, first, bytes, disk_.boot_id(), last);
  if (contents.torn && !contents.only_zeros) log::warn("journal_end_torn", {{"path", path}, {"offset", contents.end}});
  if (!last) co_return contents;
  // Before the end is cut off, because it may have intact records after a bad sector.
  const JournalEnd end = JournalEnd::from((co_await end_marker_.load()).value_or(EndMarker::Numbers()));
  const SegmentSizes found{{first, contents.end}};
  const JournalEnd only_last{first, first, 0, end.newest_bytes};
  if (end.newest == first && last_without_marker_ < first) co_await only_last.check(found);
  if (contents.end == 0) {  // its header is torn
    co_await disk_.remove(path);
  } else {
    co_await settle_end(path, &contents, bytes);
  }
  co_return contents;
}

Task<SegmentContents> JournalReplay::read_damaged(Lsn first) {
  damaged_segments_.push_back(first);
  const std::string path = journal_path(first);
  const Result<std::shared_ptr<File>> file = co_await disk_.open(path, Disk::Mode::read).outcome();
  if (!file && !is_damage(file.error())) co_await fail(file.error());
  if (!file) co_return SegmentContents();
  const Bytes bytes = co_await read_what_is_left(*file, segments_[first]);
  co_return salvage_segment(first, bytes);
}

// The previous process may have ended before it synced these records, or because a sync failed. From now on they count
// as durable. A segment that is followed by another one must not have a torn end.
Task<> JournalReplay::settle_end(std::string path, const SegmentContents* contents, Bytes bytes) {
  const auto in_place = [&]() -> Task<> {
    const std::shared_ptr<File> file = co_await disk_.open(path, Disk::Mode::write);
    if (contents->torn) co_await file->truncate(contents->end);
    const std::uint64_t unsure = contents->durable - contents->durable % kRewriteBorder;
    Bytes again = bytes.slice(unsure, contents->end - std::min(unsure, contents->end));
    if (!again.empty() && !MUTANT("trust_page_cache")) co_await file->write(unsure, std::move(again));
    co_await file->sync();
  };
  Result<> done = co_await in_place().outcome();
  if (!done && done.error().code == Code::io_error) {
    done = co_await replace_small(disk_, path, bytes.slice(0, contents->end).str()).outcome();
    if (done) done = co_await disk_.sync_directory("journal").outcome();
  }
  // No record is lost, so this is no damage: the disk takes no writes.
  if (!done) co_await fail(is_damage(done.error()) ? Code::read_only : done.error().code, "{}", done.error().message);
}

Task<> JournalReplay::check_end() {
  const std::optional<EndMarker::Numbers> numbers = co_await end_marker_.load();
  if (!numbers) co_return;
  const JournalEnd end = JournalEnd::from(*numbers);
  // After a rollback, the older program may have trimmed the journal.
  if (last_without_marker_ >= end.newest) co_return co_await end_marker_.remove();
  if (const Result<> complete = end.check(segments_); !complete && !damaged_)
    co_await note_damage(complete.error().message);
  if (damaged_) co_await end_marker_.remove();
}

Task<> JournalReplay::note_damage(std::string why) {
  log::error("journal_damaged", {{"why", why}, {"then", "this disk's replicas are in doubt"}});
  if (!std::exchange(damaged_, true)) co_await begin_journal_damage(&disk_);
}

}  // namespace gfs::chunkserver
