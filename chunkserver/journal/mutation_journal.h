// MutationJournal: the journal of one data directory. Records that are appended in one turn of the loop are written
// together, and syncs that are requested at the same time share one fdatasync.
//
// * append() returns the record's lsn at once. Its future completes when the record is in the file: a crash of the
//   process cannot lose it any more. sync() returns when everything appended before is on the disk.
// * Records reach the file in the order of their lsns. If a batch fails, its remains are cut off before anything else
//   is written. The records that wait behind it fail too, because they may build on it.
// * A new segment takes records only when the previous one is on the disk, so only the last segment can have a torn
//   end, or zeros after its records (ZeroPadding).
// * A failed sync is final: broken() is set, and every later operation fails.
//
// Owned by ChunkStore; lives on its executor's thread.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "base/disk/zero_padding.h"
#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"
#include "base/runtime/wait_list.h"
#include "chunkserver/journal/journal_end.h"
#include "chunkserver/journal/journal_record.h"

namespace gfs::chunkserver {

class MutationJournal {
 public:
  MutationJournal(Executor& executor, Disk& disk, std::uint64_t segment_max);

  // Begins a new segment. `old`: the existing ones.
  Task<> open(Lsn next, SegmentSizes old);
  // For the checks before open().
  EndMarker& end_marker() { return end_marker_; }

  struct Appended {
    Lsn lsn = 0;
    Future<void> written;
  };
  // The write to a data file that an intent announces. If nothing else waits for the record's batch, the journal has the
  // disk do this write right after it, in the same trip. It then sets `result` before the record's future completes.
  struct Sequel {
    File::Step write;
    std::optional<Result<>> result;
  };
  // What the caller of append() is going to wait for.
  enum class Need : std::uint8_t {
    nothing,  // the record is written with the next record or sync
    written,
    synced,  // the journal may sync it before the future completes, and always does so before its sequel
  };
  // `bytes`: for an intent that carries its bytes.
  Appended append(const JournalRecord& record, Bytes bytes = {}, Need need = Need::written,
                  std::shared_ptr<Sequel> sequel = {});
  // Returns when everything appended before the call is on the disk, except records that could not be written.
  Task<> sync();
  // The same, but fails with io_error if a record after `lsn` could not be written.
  Task<> sync_all_after(Lsn lsn);

  // Begins a new segment for all later records. Returns the last lsn of the old one, once that is on the disk.
  Task<Lsn> roll();
  // Removes the segments that hold no record after `through`.
  Task<> remove_through(Lsn through);
  // That segment is then renamed instead.
  void keep_as(Lsn first, std::string path) { kept_as_[first] = std::move(path); }
  // Reads the durable records from the disk. If that fails, the next roll() leaves none of these files in use.
  Task<> verify();

  Lsn last() const { return next_ - 1; }
  // The last record that is in the file, and the last one that is on the disk. Records that failed do not count, so
  // every later start finds at least these.
  Lsn kept() const { return kept_; }
  Lsn kept_on_disk() const { return kept_on_disk_; }
  Lsn last_failed() const { return last_failed_; }
  // Everything appended so far is on the disk.
  bool at_rest() const { return durable_ >= last(); }
  std::uint64_t bytes_in_segments() const;
  const std::optional<Error>& broken() const { return broken_; }
  // A failed batch could not be cut off. Its records may still be in the file until the next batch is written.
  bool end_in_doubt() const { return tail_dirty_; }

 private:
  struct Waiting {
    Lsn lsn = 0;
    std::string body;
    Bytes bytes;
    Need need = Need::written;
    std::shared_ptr<Sequel> sequel;
    Promise<void> written;
  };
  struct SyncWaiter {
    Lsn through = 0;
    Promise<void> done;
  };

  void wake();
  Task<> work();
  Task<> write_batch();
  bool has_work() const;
  // Returns whether the records were also synced.
  Task<bool> write_records(Bytes records, const std::vector<Waiting>* batch);
  void note_durable();
  Task<> switch_segment();
  Task<> begin_segment(Lsn first);
  Task<> abandon_segment(std::string path);
  Task<> cut_tail();
  Task<> cut_and_sync();
  Task<> sync_file();
  EndMarker::Numbers durable_end() const;
  Task<> verify_segment(Lsn first, std::uint64_t size);

  // Set once.
  Executor& executor_;
  Disk& disk_;
  std::uint64_t segment_max_;

  // State.
  Lsn next_ = 1;
  Lsn written_ = 0;  // every record up to here is in the file, or has failed
  Lsn durable_ = 0;
  Lsn last_failed_ = 0;
  Lsn kept_ = 0, kept_on_disk_ = 0;
  Lsn segment_ = 0;
  std::uint64_t position_ = 0;          // this much of the segment is written ...
  std::uint64_t durable_position_ = 0;  // ... and this much is on the disk
  bool tail_dirty_ = false;             // a failed batch may have left bytes after position_
  bool roll_asked_ = false;
  bool working_ = false;
  std::shared_ptr<File> file_;
  ZeroPadding padding_{disk_, segment_max_};
  SegmentSizes segments_;
  std::map<Lsn, std::string> kept_as_;
  Lsn oldest_ = 0;        // earlier segments are being removed
  int write_errors_ = 0;  // in a row
  EndMarker end_marker_{executor_, disk_, "journal_end", 2s};
  std::deque<Waiting> waiting_;
  std::vector<SyncWaiter> sync_waiters_;
  WaitList<Lsn> rolled_;
  std::optional<Error> broken_;
  TaskGroup tasks_;
};

}  // namespace gfs::chunkserver
