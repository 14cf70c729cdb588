// Journal: commits ops. An op is written to the log, made durable, applied, and then answered. All ops keep the order
// of the log.
//
// All ops of one turn of the loop share one write and one fdatasync. While a sync is in flight, the next batch
// collects. Readers see only applied state, so nothing is visible before it is durable.
//
// On a full disk the ops of the batch fail with no_space, and nothing is applied; so they do with unavailable while the
// leadership of a group changes. With a reserve, ops that free space
// are still logged; all others are refused until the reserve is restored. Any other error of the log ends the process
// (`fatal`), and no waiting caller gets an answer: a failed sync is never retried.
//
// Owned by Master; lives on its loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"
#include "master/log/journal/log_reserve.h"
#include "master/log/journal/memory_guard.h"
#include "master/log/journal/op_log.h"
#include "master/log/journal/recent_log.h"
#include "master/state/state.h"

namespace gfs::master {

class Journal {
 public:
  static constexpr std::size_t kWaitingMax = 65536;
  static constexpr std::size_t kBatchBytesMax = 4 << 20;

  Journal(Executor& executor, OpLog& log, MasterState& state, std::function<void(Error)> fatal);

  // Returns the decision of apply(), or its error if it refused. A refusal of a request with an id is logged, too: a
  // later copy of the request must not be executed. overloaded, too_large, no_space. An op is committed even if its
  // caller goes away. `digest`: of the request's content, for ops that also hold a decision of the master. `index` is
  // set to the log entry that decided, also on a refusal; for a repeated request, to the entry of the first one.
  Task<Decision> commit(OpBody body, RequestId request = {}, std::uint32_t digest = 0,
                        std::shared_ptr<std::uint64_t> index = {});
  // The same, but the op is logged only if `condition` holds in the very state that the op will be applied to. Otherwise
  // the result is the condition's error. The op is dropped if its caller goes away before that check.
  using Condition = std::function<Result<>()>;
  Task<Decision> commit_if(Condition condition, OpBody body, RequestId request = {}, std::uint32_t digest = 0);

  // Space for the log when the disk is full. Before the first commit; outlives this.
  void use_reserve(LogReserve& reserve) { reserve_ = &reserve; }
  // While this returns true, the other masters of the group depend on their reserves.
  void watch_group_space(std::function<bool()> is_short) { group_is_short_ = std::move(is_short); }
  // Sets OpHeader::readers.
  void watch_readers(std::function<bool()> any) { has_readers_ = std::move(any); }
  // Outlives this.
  void use_memory_guard(const MemoryGuard& memory) { memory_ = &memory; }
  // The name of the key behind a client's requests, for the log.
  void name_clients(std::function<std::string(ClientId)> name) { name_of_ = std::move(name); }
  // Ops are refused with the guard's error while it returns one.
  void guard(std::function<Result<>()> guard) { guard_ = std::move(guard); }
  Result<> check_guard() const { return guard_ ? guard_() : Result<>(); }
  // The same for single ops, after the guard. May be empty.
  void filter(std::function<Result<>(const OpBody&)> filter) { filter_ = std::move(filter); }

  // The master's time (MasterState::time_at).
  WallMs now();
  // What to add to the master's time for people: how far the wall clock is ahead of it.
  std::int64_t ahead();

  // Adds every entry that is applied from now on to `recent`.
  void keep_in(RecentLog& recent) { recent_ = &recent; }

  // `applied` is called after each batch.
  void on_applied(std::function<void()> applied) { applied_ = std::move(applied); }

  // Once a second. If no batch came since the last call, a mark after the last batch says that the batch was durable.
  // So damage in it is found even after a kill.
  void tick();

  // Accepts no more ops, and waits for those under way. io_error: the log failed, now or before.
  Task<> close();

  std::uint64_t batches() const { return batches_; }

 private:
  struct Waiting {
    Op op;
    std::string text;
    std::shared_ptr<std::uint64_t> index;
    Promise<Decision> promise;
    Condition condition;  // may be empty
  };

  Task<Decision> enqueue(OpBody body, RequestId request, std::uint32_t digest, std::shared_ptr<std::uint64_t> index,
                         Condition condition);
  Task<> write_batches();
  Task<std::uint64_t> write_batch(std::vector<Waiting>& batch);
  Task<> restore_reserve();
  Task<> write_mark();
  void lose(Error error);
  std::vector<Waiting> take_batch();

  // Set once.
  Executor& executor_;
  OpLog& log_;
  MasterState& state_;
  std::function<void(Error)> fatal_;
  std::function<Result<>()> guard_;
  std::function<Result<>(const OpBody&)> filter_;
  std::function<bool()> group_is_short_ = [] { return false; };
  std::function<bool()> has_readers_ = [] { return false; };
  std::function<std::string(ClientId)> name_of_;
  std::function<void()> applied_;
  LogReserve* reserve_ = nullptr;
  const MemoryGuard* memory_ = nullptr;
  RecentLog* recent_ = nullptr;

  // State.
  std::vector<Waiting> waiting_;
  std::vector<Waiting> lost_;  // a batch that may or may not be durable: its callers get no answer
  bool writing_ = false;
  bool restoring_ = false;
  bool closed_ = false;
  bool failed_ = false;
  std::uint64_t batches_ = 0;
  std::uint64_t seen_ = 0;    // at the last tick
  std::uint64_t marked_ = 0;  // as of the last mark
  TaskGroup group_;
};

}  // namespace gfs::master
