#include "chunkserver/journal/mutation_journal.h"

#include <algorithm>

#include "base/check.h"
#include "base/mutant.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kBatchBytesMax = 4u << 20;

}  // namespace

MutationJournal::MutationJournal(Executor& executor, Disk& disk, std::uint64_t segment_max)
    : executor_(executor), disk_(disk), segment_max_(std::min<std::uint64_t>(segment_max, 1ull << 30)) {}

Task<> MutationJournal::open(Lsn next, SegmentSizes old) {
  next_ = next;
  written_ = durable_ = kept_ = kept_on_disk_ = next - 1;
  segments_ = std::move(old);
  oldest_ = segments_.empty() ? next : segments_.begin()->first;
  co_await begin_segment(next_);
}

MutationJournal::Appended MutationJournal::append(const JournalRecord& record, Bytes bytes, Need need,
                                                  std::shared_ptr<Sequel> sequel) {
  Waiting waiting;
  waiting.need = need;
  waiting.lsn = next_++;
  waiting.body = encode_record(record);
  waiting.bytes = std::move(bytes);
  waiting.sequel = std::move(sequel);
  Appended appended{waiting.lsn, waiting.written.future()};
  if (broken_) {
    waiting.written.set(fail(*broken_));
    return appended;
  }
  waiting_.push_back(std::move(waiting));
  if (need != Need::nothing) wake();
  return appended;
}

Task<> MutationJournal::sync() {
  if (broken_) co_await fail(*broken_);
  if (durable_ >= last()) co_return;
  SyncWaiter waiter{last(), {}};
  Future<void> done = waiter.done.future();
  sync_waiters_.push_back(std::move(waiter));
  wake();
  co_await std::move(done);
}

Task<> MutationJournal::sync_all_after(Lsn lsn) {
  co_await sync();
  if (last_failed_ > lsn) co_await fail(Code::io_error, "record {} could not be written to the journal", last_failed_);
}

Task<Lsn> MutationJournal::roll() {
  if (broken_) co_await fail(*broken_);
  Future<Lsn> rolled = rolled_.wait();
  roll_asked_ = true;
  wake();
  co_return co_await std::move(rolled);
}

Task<> MutationJournal::remove_through(Lsn through) {
  const auto after = segments_.upper_bound(through + 1);
  if (after == segments_.begin() || std::prev(after) == segments_.begin()) co_return;
  oldest_ = std::prev(after)->first;
  CHECK(oldest_ <= segment_, "the segment in use is never removed");
  co_await end_marker_.retract(durable_end());
  while (segments_.begin()->first < oldest_) {
    const Lsn first = segments_.begin()->first;
    if (kept_as_.contains(first)) co_await disk_.rename(journal_path(first), kept_as_[first]);
    kept_as_.erase(first);
    co_await remove_if_there(disk_, journal_path(first));
    segments_.erase(segments_.begin());
  }
  co_await disk_.sync_directory("journal");
}

EndMarker::Numbers MutationJournal::durable_end() const {
  JournalEnd end = JournalEnd::of(segments_, oldest_, segment_);
  end.newest_bytes = durable_position_ - kSegmentHeaderSize;
  return end.numbers();
}

Task<> MutationJournal::verify() {
  (void)co_await end_marker_.repair().outcome();
  SegmentSizes durable = segments_;
  durable[segment_] = durable_position_;
  for (const auto& [first, size] : durable) {
    Result<> intact = co_await verify_segment(first, size).outcome();
    if (intact || first < oldest_) continue;
    // An empty segment would be used again. A record that says nothing gives the next one another name.
    if (position_ <= kSegmentHeaderSize) (void)co_await append(DurableRecord{ChunkHandle{1}, 0}).written.outcome();
    co_await std::move(intact);
  }
}

Task<> MutationJournal::verify_segment(Lsn first, std::uint64_t size) {
  const std::shared_ptr<File> file = co_await disk_.open(journal_path(first), Disk::Mode::read);
  for (std::uint64_t at = 0; at < size;) {
    const Instant began = executor_.now();
    const Bytes piece = co_await file->read_stored(at, std::min(size - at, framed_size(kRecordBodyMax)));
    const std::uint64_t intact = intact_size(first, at, piece);
    if (intact == 0) co_await fail(Code::corrupt, "{} is damaged at offset {}", journal_path(first), at);
    at += intact;
    co_await executor_.sleep(3 * (executor_.now() - began));
  }
}

std::uint64_t MutationJournal::bytes_in_segments() const {
  std::uint64_t bytes = 0;
  for (const auto& [first, size] : segments_) bytes += size;
  return bytes;
}

bool MutationJournal::has_work() const {
  const auto is_awaited = [](const Waiting& one) { return one.need != Need::nothing; };
  return !broken_ && (roll_asked_ || !sync_waiters_.empty() || std::ranges::any_of(waiting_, is_awaited));
}

// The work is posted, so that all records appended in this turn are written together.
void MutationJournal::wake() {
  if (working_) return;
  working_ = true;
  executor_.post([this] {
    tasks_.spawn(work(), [this](Result<void>) {
      working_ = false;
      if (has_work()) wake();
    });
  });
}

Task<> MutationJournal::work() {
  while (has_work()) {
    if (roll_asked_) {  // before writing: under load there are always records waiting, and they go to the new segment
      Result<void> rolled = co_await switch_segment().outcome();
      roll_asked_ = false;
      rolled_.tell(rolled ? Result<Lsn>(segment_ - 1) : fail(rolled.error()));
      continue;
    }
    if (!waiting_.empty()) (void)co_await write_batch().outcome();  // it completes each record's future
    if (broken_) break;
    std::erase_if(sync_waiters_, [this](SyncWaiter& waiter) {
      if (waiter.through > durable_) return false;
      waiter.done.set({});
      return true;
    });
    if (!sync_waiters_.empty() && sync_waiters_.front().through <= written_) {
      Result<void> synced = co_await sync_file().outcome();
      std::erase_if(sync_waiters_, [this, &synced](SyncWaiter& waiter) {
        if (!synced) {
          waiter.done.set(fail(synced.error()));
          return true;
        }
        if (waiter.through > durable_) return false;
        waiter.done.set({});
        return true;
      });
    }
  }
  if (broken_) {
    for (Waiting& waiting : waiting_) waiting.written.set(fail(*broken_));
    for (SyncWaiter& waiter : sync_waiters_) waiter.done.set(fail(*broken_));
    rolled_.tell(fail(*broken_));
    waiting_.clear();
    sync_waiters_.clear();
    roll_asked_ = false;
  }
}

Task<> MutationJournal::write_batch() {
  const bool is_bad = write_errors_ == 2;  // if a new file fails too, the disk is to blame
  Result<void> ready = co_await (position_ > segment_max_ || is_bad ? switch_segment() : cut_tail()).outcome();
  if (!ready) {
    std::deque<Waiting> failed = std::move(waiting_);
    waiting_.clear();
    written_ = last_failed_ = failed.back().lsn;
    for (Waiting& waiting : failed) waiting.written.set(fail(ready.error()));
    co_return;
  }
  std::size_t expected = 0;
  for (const Waiting& waiting : waiting_) {
    if (expected >= kBatchBytesMax) break;
    expected += framed_size(waiting.body.size() + waiting.bytes.size());
  }
  std::vector<Waiting> batch;
  std::string bytes;
  bytes.reserve(expected);
  while (!waiting_.empty() && bytes.size() < kBatchBytesMax) {
    Waiting& next = waiting_.front();
    const RecordPlace place{segment_, position_ + bytes.size(), next.lsn, static_cast<std::uint32_t>(position_),
                            static_cast<std::uint32_t>(durable_position_)};
    append_record(bytes, place, next.body, next.bytes.view());
    batch.push_back(std::move(next));
    waiting_.pop_front();
  }
  const std::size_t size = bytes.size();
  co_await padding_.prepare(*file_, {position_, size, position_ - durable_position_});
  const Result<bool> written = co_await write_records(Bytes::of(std::move(bytes)), &batch).outcome();
  write_errors_ = !written && written.error().code == Code::io_error ? write_errors_ + 1 : 0;
  if (written) {
    position_ += size;
    kept_ = batch.back().lsn;
  } else {
    tail_dirty_ = true;
    for (Waiting& later : std::exchange(waiting_, {})) batch.push_back(std::move(later));
    last_failed_ = batch.back().lsn;
  }
  segments_[segment_] = position_;
  written_ = batch.back().lsn;
  if (written.value_or(false)) note_durable();
  for (Waiting& waiting : batch) {
    if (written) {
      waiting.written.set({});
    } else {
      waiting.written.set(fail(written.error()));
    }
  }
  if (tail_dirty_) co_await cut_tail();
}

// A record that only needs to be written never waits for another record's sync or sequel.
Task<bool> MutationJournal::write_records(Bytes records, const std::vector<Waiting>* batch) {
  const auto unsynced = std::ranges::count(*batch, Need::written, &Waiting::need);
  const auto synced = std::ranges::count(*batch, Need::synced, &Waiting::need);
  const bool syncs = unsynced == 0 && (synced > 0 || !sync_waiters_.empty());
  const std::shared_ptr<Sequel> sequel = unsynced + synced == 1 ? batch->back().sequel : nullptr;
  std::vector<File::Step> steps{{file_, position_, std::move(records)}};
  if (syncs) steps.push_back({.file = file_, .is_sync = true});
  if (sequel) steps.push_back(std::move(sequel->write));

  const File::StepsDone done = co_await file_->run(std::move(steps));
  if (done.count == 0) co_await fail(*done.error);
  if (syncs && done.count == 1) {
    broken_ = done.error;
    co_return false;
  }
  if (sequel) sequel->result = done.error ? Result<>(fail(*done.error)) : Result<>();
  co_return syncs;
}

// Syncs the old segment first: only the last segment may have a torn end.
Task<> MutationJournal::switch_segment() {
  if (tail_dirty_ || (padding_.extends_beyond(position_) && !MUTANT("journal_padding_stays"))) co_await cut_and_sync();
  co_await sync_file();
  co_await begin_segment(waiting_.empty() ? next_ : waiting_.front().lsn);
}

Task<> MutationJournal::cut_tail() {
  if (tail_dirty_) co_await cut_and_sync();
}

Task<> MutationJournal::cut_and_sync() {
  const Lsn through = written_;
  CHECK(position_ >= durable_position_, "durable records are never cut off");
  co_await file_->truncate(position_);
  Result<void> synced = co_await file_->sync().outcome();
  if (!synced) {
    broken_ = synced.error();
    co_await fail(*broken_);
  }
  tail_dirty_ = false;
  padding_.note_cut();
  durable_ = through;
  durable_position_ = position_;
  kept_on_disk_ = kept_;
}

Task<> MutationJournal::begin_segment(Lsn first) {
  if (segment_ == first && position_ <= kSegmentHeaderSize && file_) co_return;
  std::string path = journal_path(first);
  CHECK(first > kept_, "a new segment replaces none that has records");
  // If this file exists, its beginning was interrupted: it has no record that counts.
  std::shared_ptr<File> file = co_await disk_.open(path, Disk::Mode::write);
  Result<void> begun = co_await file->truncate(0).outcome();
  if (begun) {
    Bytes header = Bytes::of(encode_segment_header(first, disk_.boot_id(), kKeepsIndex | kMarksSynced | kMarksEnd));
    begun = co_await file->write(0, std::move(header)).outcome();
  }
  if (!begun) {
    file.reset();
    Result<void> gone = co_await abandon_segment(std::move(path)).outcome();
    if (!gone) broken_ = gone.error();
    co_await std::move(begun);
  }
  Result<void> synced = co_await file->sync().outcome();
  if (synced) synced = co_await disk_.sync_directory("journal").outcome();
  if (!synced) {
    broken_ = synced.error();
    co_await fail(*broken_);
  }
  file_ = std::move(file);
  segment_ = first;
  padding_.note_cut();
  position_ = durable_position_ = kSegmentHeaderSize;
  segments_[segment_] = position_;
  end_marker_.advance(durable_end());
}

// Writing goes on in the old segment. If this one stayed, a restart would take the old one's end for damage.
Task<> MutationJournal::abandon_segment(std::string path) {
  co_await disk_.remove(path);
  co_await disk_.sync_directory("journal");
}

Task<> MutationJournal::sync_file() {
  if (durable_ >= written_) co_return;
  Result<void> synced = co_await file_->sync().outcome();
  if (!synced) {
    broken_ = synced.error();
    co_await fail(*broken_);
  }
  note_durable();
}

// Nothing is written during a sync, so it has covered the whole file.
void MutationJournal::note_durable() {
  durable_ = written_;
  durable_position_ = position_;
  kept_on_disk_ = kept_;
  end_marker_.advance(durable_end());
}

}  // namespace gfs::chunkserver
