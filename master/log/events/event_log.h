// EventLog: past events, for subscribers that come back to them. The newest are in memory, the others in files.
//
// Events follow from the master's log (event_builder.h). A replay gives those after the newest checkpoint again, so
// they need not be durable at once. Only a checkpoint needs all events before it on the disk. So files are written in
// large pieces, and an idle master writes nothing.
//
// The events from oldest() to last() have no gap. Events that cannot be written or read move oldest() forward, and a
// subscriber before it gets an error. Old events are dropped when there are more than `kept` bytes; those that a cursor
// still needs, when there are more than `kept_for_cursors`.
//
// Owned by Master; lives on its loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"
#include "base/runtime/wait_list.h"
#include "master/log/events/event_block.h"
#include "master/state/event_builder.h"
#include "master/state/state.h"

namespace gfs::master {

class EventLog {
 public:
  struct Settings {
    std::uint64_t kept = 256ull << 20;
    std::uint64_t kept_for_cursors = 1ull << 30;
    std::size_t memory = 16 << 20;         // for blocks that are also on the disk
    std::size_t unwritten_max = 64 << 20;  // for blocks that could not be written yet
    std::size_t block = 256 << 10;
    std::uint64_t file = 16 << 20;
  };

  EventLog(Executor& executor, Disk& disk, Settings settings) : executor_(executor), disk_(disk), settings_(settings) {}

  // Finds the events on the disk, up to the checkpoint that the state was loaded from ({}: none). add() brings the
  // later ones. Damage costs past events, but never the start. io_error, wrong_cluster, wrong_version.
  Task<> open(ClusterId cluster, bus::EventPosition checkpoint);

  // The position after everything that the state has applied.
  static bus::EventPosition position(const MasterState& state) {
    return {state.epoch(), state.index(), bus::EventPosition::kWhole};
  }
  // From now on the ops that the state applies give events. After open(); the state outlives this.
  void observe(MasterState& state) { builder_.emplace(state); }
  // Adds the events of all entries applied since the last call, and returns them.
  std::vector<bus::Event> follow();
  // Adds the events of the log's entries after last(), up to `through`.
  void add(const std::vector<bus::Event>& events, bus::EventPosition through);

  // Adds the events of another master's block after last(), up to `through`. If the block begins later, what is here is
  // dropped. malformed.
  Result<> take(const EventBlock& block, bus::EventPosition through);
  // Forgets the events after `through`, an entry that a checkpoint of another master ends with.
  Task<> end_at(bus::EventPosition through);

  // Waits until the added events are written, or cannot be. For a replay, which is faster than the disk.
  Task<> catch_up();

  const bus::EventPosition& oldest() const { return oldest_; }
  const bus::EventPosition& last() const { return last_; }
  std::uint64_t bytes() const { return bytes_; }
  std::size_t memory() const { return memory_; }  // bytes

  // The block with the events after `after`, a position from oldest() on and before last(). Use it before the next
  // co_await: the last block grows. events_lapsed (the block could not be read, or was dropped meanwhile); overloaded.
  Task<std::shared_ptr<const EventBlock>> block_after(bus::EventPosition after);

  // For a checkpoint of the present state. cut() ends the block here; write() makes it and all before it durable. If
  // write() fails, nothing changes here, but the next start may find no past events.
  void cut();
  Task<> write();

  // Drops events beyond the limits. Those that a cursor of this state needs are kept longer.
  void trim(const MasterState& state);
  // `slowest`: the position of the slowest cursor, if there are any.
  void trim(std::optional<bus::EventPosition> slowest);

  // Reads all blocks from the disk, and returns their size. Fails if a file is damaged.
  Task<std::uint64_t> verify();
  // Older events are missing, although there would be room for them.
  bool may_lack_history() const { return oldest_.index > 0 && bytes_ + 2 * settings_.file < settings_.kept; }
  // Other masters may still supply them, so a reader that needs them should try again.
  bool awaits_history() const { return has_peers() && may_lack_history() && oldest_ != accepted_oldest_; }
  void accept_history() { accepted_oldest_ = oldest_; }
  std::function<bool()> has_peers = [] { return false; };
  // The error code for a position before oldest().
  Code code_of_lapse() const { return awaits_history() ? Code::unavailable : Code::events_lapsed; }
  // Replaces all events with those that `fill` adds to an empty log, up to the given position. A failure changes
  // nothing. Only checkpoints that are written afterwards find these events at a start.
  using Fill = std::function<Task<>(EventLog* empty, bus::EventPosition through)>;
  Task<> replace(Fill fill);

  Task<> stop();

 private:
  struct Slot {
    bus::EventPosition from, through;
    std::size_t cost = 0;
    std::shared_ptr<EventBlock> block;  // null: only in its file
    std::uint64_t file = 0;             // 0: not written yet
    std::uint64_t offset = 0;
  };

  void add_entry(std::span<const bus::Event> events, bus::EventPosition through);
  // Removes files that hold no kept block.
  void remove_unused();
  void trim_slots(std::optional<bus::EventPosition> slowest);
  // Waits until all blocks but the open one are written; returns the error if they could not be.
  Task<> blocks_written();
  Task<> take_file(std::uint64_t number, bus::EventPosition checkpoint);
  // Returns the end of the good part; 0: there is none.
  Task<std::uint64_t> walk(std::uint64_t number, std::shared_ptr<File> file, bus::EventPosition checkpoint);
  Task<> remove_file(std::uint64_t number);
  void begin_block();
  void drop_first(std::size_t count);
  void begin_writing();
  Task<> write_blocks();
  Task<> write_block(std::shared_ptr<Slot> slot);
  Task<> next_file();
  Task<EventBlock> read_block(std::shared_ptr<Slot> slot, bool stored);
  void free_memory();

  // Set once.
  Executor& executor_;
  Disk& disk_;
  const Settings settings_;
  ClusterId cluster_;

  // State.
  std::optional<EventBuilder> builder_;
  bus::EventPosition oldest_, last_, accepted_oldest_;
  std::deque<std::shared_ptr<Slot>> slots_;  // in order, without gaps; the last one is open, unless it was just written
  std::uint64_t bytes_ = 0;
  std::size_t memory_ = 0, unwritten_ = 0;
  std::set<std::uint64_t> files_;  // numbers of the existing files
  std::uint64_t file_number_ = 0;
  std::shared_ptr<File> file_;
  std::uint64_t file_end_ = 0;
  std::vector<std::shared_ptr<File>> unsynced_;
  bool directory_unsynced_ = false;
  Semaphore writes_{1};
  std::size_t reads_ = 0;
  std::shared_ptr<const EventBlock> read_last_;  // from a file: several subscribers may read the past together
  bool writing_ = false;
  Instant not_before_{};  // after a failure
  WaitList<> block_writes_;
  TaskGroup group_;
};

}  // namespace gfs::master
