// LogStore: the log of ops as segment files on a Disk.
//
// When append() succeeds the ops are on the disk. open() finds every record after a checkpoint again, in order, or
// refuses with file, offset and index: it never guesses. It repairs only the end of the last segment, where a write may
// have been interrupted before it was acknowledged.
//
// Every segment belongs to one log epoch, which never falls from one segment to the next.
//
// After an error of append() other than no_space the state of the disk is unknown: the owner ends the process.
// Owned by Master; one call at a time; lives on its loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "base/disk/zero_padding.h"
#include "base/id.h"
#include "base/random.h"
#include "base/runtime/task.h"
#include "bus/messages/log_position.h"
#include "master/log/journal/log_format.h"
#include "master/log/journal/log_reader.h"
#include "master/log/journal/op_log.h"
#include "master/log/journal/record_checks.h"

namespace gfs::master {

class LogStore final : public OpLog {
 public:
  struct Settings {
    std::uint64_t segment_max = 64ull << 20;
  };
  using Replay = std::function<Result<>(const LogRecord& record)>;  // without an op: a mark
  // Awaited every few MiB of a replay, so that what the replay produces can be written away.
  using Rest = std::function<Task<>()>;

  LogStore(Disk& disk, Random& random, Settings settings);

  // Makes the first segment, durably.
  Task<> format(ClusterId cluster, std::uint64_t epoch);
  // A checkpoint shows that the log had entries up to this index. If they are missing, open() refuses and cuts nothing
  // off.
  void must_reach(std::uint64_t index) { must_reach_ = index; }
  // The epoch of the entry that open() continues after: it refuses if the log's entry has another one.
  void must_join(std::uint64_t epoch) { joined_epoch_ = epoch; }
  // Passes every record with an index above `after` to `replay`, in order. Segments that end before it are not read.
  // `epoch`: the highest that is allowed, and the epoch of a segment that a crash left unfinished and that is made
  // again. corrupt, wrong_version, wrong_cluster, or the error of replay.
  Task<> open(ClusterId cluster, std::uint64_t epoch, std::uint64_t after, Replay replay, Rest rest = {});
  // Later ops belong to this epoch, in a new segment. Calling it again after a crash has the same effect.
  Task<> begin_epoch(std::uint64_t epoch);
  // Begins a log whose first entry will have index `first`. There must be no segment.
  Task<> begin_at(ClusterId cluster, std::uint64_t epoch, std::uint64_t first);
  // no_space: also when inodes have run out.
  Task<std::uint64_t> append(std::vector<std::string> ops) override { co_return co_await append(&ops); }
  // The caller keeps the ops until this ends.
  Task<std::uint64_t> append(const std::vector<std::string>* ops);
  // For a clean stop, too.
  Task<> mark() override;
  // Cuts off the zeros after the last record, durably.
  Task<> remove_padding();
  // The next append() begins a new segment.
  void end_segment() { ending_ = true; }
  bool is_ending_segment() const { return ending_; }
  // Later entries are of this term. It never falls, except after cut_after().
  void set_term(std::uint64_t term) { term_ = term; }
  // In a group: entries up to here are committed. Later records say so.
  void note_committed(std::uint64_t index) { open_after_ = index; }
  // Drops the entries after `index`, durably. They were never committed.
  Task<> cut_after(std::uint64_t index);
  // Drops the whole log: a checkpoint of the entry `index` takes its place. Can be repeated after a crash.
  Task<> begin_after(ClusterId cluster, std::uint64_t epoch, std::uint64_t index);
  // Removes the segments that hold nothing above `through`. If the removal cannot be made durable, the state of the
  // directory is unknown, and append() fails from then on.
  Task<> trim(std::uint64_t through);

  std::uint64_t last_index() const override { return last_index_; }
  // The end of the log that nothing can undo, for other members of the cluster.
  bus::LogPosition position() const {
    const std::uint64_t end = open_after_ ? std::min(*open_after_, last_index_) : last_index_;
    return {epoch_, term(), end, check_at(end)};
  }
  // The checksum of the entry at the index; 0: unknown, or too old. In a group each master has others, and the term
  // tells two logs apart.
  std::uint32_t check_at(std::uint64_t index) const { return open_after_ ? 0 : checks_.at(index); }
  // The epoch of the segment that is being written, or, during open(), read.
  std::uint64_t segment_epoch() const { return header_.epoch; }
  // Of new entries.
  std::uint64_t term() const { return term_; }
  // Bytes of records that open() replayed or append() wrote.
  std::uint64_t bytes_read_and_written() const { return bytes_; }
  // The first index that the log still has.
  std::uint64_t first_index() const { return segments_.empty() ? 0 : segments_.front(); }
  std::size_t segments() const { return segments_.size(); }
  // For readers of the files: the segment that holds an entry, which the log must have.
  struct Segment {
    std::string path;
    std::uint64_t first = 0, last = 0;  // entries
  };
  Segment segment_of(std::uint64_t index) const;
  // The first segment that begins after this entry; its `first` is 0 if there is none.
  Segment segment_after(std::uint64_t index) const;
  ClusterId cluster() const { return cluster_; }

  // True if the log directory has nothing but what format() makes.
  static Task<bool> is_unused(Disk& disk);

 private:
  Segment describe(std::vector<std::uint64_t>::const_iterator segment) const;
  Task<> list_segments();
  Result<> check_reach(const std::string& path) const;
  Result<> check_header(const SegmentHeader& header, const std::string& path) const;
  Result<> check_record(const LogRecord& record, std::uint64_t after, const std::string& path,
                        const Replay& replay) const;
  Task<> read_segment_file(std::string name, bool last, std::uint64_t after, const Replay& replay, const Rest& rest);
  Task<> create_segment(std::uint64_t first);
  Task<> settle(std::string name, std::uint64_t size);
  // Removes the segments that begin after `index`, the last one first: a crash leaves no gap.
  Task<> remove_segments_after(std::uint64_t index);
  // Makes the segment that holds `index` the last one, with that entry at its end.
  Task<> reopen_at(std::uint64_t index);
  Task<> write(const std::vector<std::string>* ops);

  // Set once.
  Disk& disk_;
  Random& random_;
  const Settings settings_;

  // State.
  ClusterId cluster_;
  std::uint64_t epoch_ = 0;
  std::uint64_t last_index_ = 0;
  std::uint64_t synced_ = 0;
  std::uint64_t term_ = 1;
  std::optional<std::uint64_t> open_after_;  // nothing: all that is durable is committed
  std::uint64_t bytes_ = 0;
  std::uint64_t must_reach_ = 0;
  std::uint64_t joined_epoch_ = 0;  // 0: any
  bool ending_ = false;
  bool broken_ = false;                  // the directory could not be synced
  std::vector<std::uint64_t> segments_;  // the first index of each, in order
  std::shared_ptr<File> file_;           // the last segment
  SegmentHeader header_;
  std::uint32_t before_ = 0;  // crc of its last record, or of its header
  std::uint64_t end_ = 0;
  RecordChecks checks_;
  ZeroPadding padding_{disk_, settings_.segment_max};
};

}  // namespace gfs::master
