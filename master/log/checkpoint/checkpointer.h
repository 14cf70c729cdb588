// Checkpointer: decides when to write a checkpoint and what to remove afterwards, and restores the state at the start.
//
// recover() loads the newest readable checkpoint and replays the log after it. It skips a damaged checkpoint with an
// error in the program's log: the one before it and a longer part of the log give the same state. Nothing is guessed:
// if no checkpoint reaches the log, the master does not start.
//
// A checkpoint is written when the log has grown by `after_bytes` since the last one, and on request. Two are kept: the
// new one and the one before it, which was verified when it was written or loaded. The log keeps everything that the
// older one needs. So if the newer one is damaged later, the older one and the log give the same state.
//
// A failed checkpoint changes nothing: the log stays, and the next attempt follows a minute later.
//
// Owned by Master; lives on its loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"
#include "base/runtime/wait_list.h"
#include "master/log/checkpoint/checkpoint_store.h"
#include "master/log/consensus/raft/term_log.h"
#include "master/log/events/event_log.h"
#include "master/log/journal/log_store.h"
#include "master/state/consensus/members.h"
#include "master/state/state.h"

namespace gfs::master {

class Checkpointer {
 public:
  struct Settings {
    std::uint64_t after_bytes = 256ull << 20;  // of new log entries
  };
  struct Written {
    std::uint64_t index = 0;
    std::uint64_t bytes = 0;
    Duration took{};
  };

  Checkpointer(Executor& executor, CheckpointStore& store, LogStore& log, MasterState& state, Settings settings)
      : executor_(executor), store_(store), log_(log), state_(state), settings_(settings) {}

  // Keeps the events of replayed entries in `events`, and makes them durable before a checkpoint replaces the log that
  // they came from. Before recover(); outlives this.
  void keep(EventLog& events) { events_ = &events; }

  // The log after the checkpoint.
  struct Rest {
    bool alone = true;  // a master alone has committed all that is durable. In a group only what is known to be
                        // committed is applied

    raft::TermLog terms;
    std::vector<raft::MembersAt> members;  // at the checkpoint, and after each entry that set them
    std::uint64_t applied = 0;
    std::deque<std::string> open;  // the entries after that; a mark has no bytes
  };

  // Opens checkpoints and log. Once, before anything else. The errors of LogStore::open() and CheckpointStore::load().
  Task<> recover(ClusterId cluster, std::uint64_t epoch) {
    Rest rest;
    co_await recover(cluster, epoch, &rest);
  }
  Task<> recover(ClusterId cluster, std::uint64_t epoch, Rest* rest);
  // Instead of recover(): the state is that of the checkpoint `index` (0: none), and the log was begun after it.
  void begin_after(ClusterId cluster, std::uint64_t epoch, std::uint64_t index, std::vector<std::uint64_t> others);
  // The term of an entry; without it, that of the log's end.
  void ask_terms(std::function<std::uint64_t(std::uint64_t index)> term_at) { term_at_ = std::move(term_at); }
  // Called after each checkpoint, with its index.
  void on_written(std::function<void(std::uint64_t index)> written) { on_written_ = std::move(written); }

  // Once a second.
  void tick();
  // Writes a checkpoint with everything that is applied by now. Callers that come while one is written share the next
  // one. no_space, io_error, overloaded; unavailable: this follower gets a later one.
  Task<Written> now();
  // Ends the write that is under way, and waits for the disk.
  Task<> stop();
  // Waits until no checkpoint is being written.
  Task<> idle() { return group_.idle(); }

  const Written& last() const { return last_; }  // index 0: there is none
  // The other checkpoints that may exist.
  const std::vector<std::uint64_t>& others() const { return others_; }
  std::uint64_t bytes_since() const { return log_.bytes_read_and_written() - bytes_at_last_; }  // of the log
  std::uint64_t failures() const { return failures_; }
  bool running() const { return running_; }

 private:
  void begin();
  Task<> run();
  // Whether it gets a later checkpoint from another master.
  bool gets_another() const;
  Task<Written> write();
  Result<> replay(const LogRecord& record, Rest* rest);
  // `late`: later entries were read before.
  Result<> apply(const Bytes& op, std::uint64_t index, bool late);
  // Loads the newest readable checkpoint into the state and returns its index; 0: there is none.
  Task<std::uint64_t> load_newest(std::vector<std::uint64_t> indices, std::string* broken);
  Task<> clear_away(std::uint64_t index);

  // Set once.
  Executor& executor_;
  CheckpointStore& store_;
  LogStore& log_;
  MasterState& state_;  // only recover() changes it
  const Settings settings_;
  EventLog* events_ = nullptr;
  std::function<std::uint64_t(std::uint64_t)> term_at_;
  std::function<void(std::uint64_t)> on_written_;
  ClusterId cluster_;
  std::uint64_t epoch_ = 0;

  // State.
  Written last_;
  std::vector<std::uint64_t> others_;  // to be removed after the next checkpoint
  std::uint64_t bytes_at_last_ = 0;    // of the log, at the last checkpoint
  Instant not_before_{};
  std::uint64_t failures_ = 0;
  bool running_ = false;
  WaitList<Written> next_;  // callers that wait for the next checkpoint
  TaskGroup group_;
};

}  // namespace gfs::master
