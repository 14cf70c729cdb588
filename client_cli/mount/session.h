// Session: a mount's session with the master. It sends the mount's steps in order, and keeps the lease of its locks.
//
// One batch is in flight; the steps that arrive meanwhile form the next one. A batch is repeated under its number until
// the master answers, so each step is applied once. When the session loses its locks, all steps that were submitted
// before fail, unless they had been applied: they may depend on those locks.
//
// Owned by Volume; one thread.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "base/runtime/wait_list.h"
#include "client_cli/mount/connection.h"

namespace gfs::mount {

using bus::MountStep;

// How long a mount relies on a lease of this length. The master's clock may be faster.
constexpr Duration allowing_for_drift(Duration lease) { return lease * 97 / 100; }

class Session {
 public:
  struct Applied {
    bus::MountApply::StepResult result;
    bus::InodeRecord record;  // of `result.inode`, after the batch; inode 0: it no longer exists
    bus::Stamp stamp = 0;
  };
  class Observer {
   public:
    virtual ~Observer() = default;
    // A batch is about to be sent. If batch_applied() does not follow, its outcome is unknown.
    virtual void batch_begins(bus::MountApply& batch) = 0;
    // Called before the steps' own calls. `asked`: when the batch was first sent.
    virtual void batch_applied(const bus::MountApply& batch, const bus::MountApply::Reply& reply, Instant asked) = 0;
    // Called for each step that was applied, before its caller continues. `awaited`: the caller still waits.
    virtual void step_applied(const MountStep& step, const Applied& applied, bool awaited) = 0;
    // The step may have been applied or not.
    virtual void step_unknown(const MountStep& step) = 0;
    virtual void record_arrived(const bus::InodeRecord& record, bus::Stamp stamp) = 0;
    // Another mount wants a lock on the file.
    virtual Task<> give_back_token(InodeId file) = 0;
    virtual void locks_lost() = 0;
    // Adds the counters that show a present state.
    virtual void fill_in(bus::MountCounters& counters) const = 0;
  };

  // `description` lacks the id.
  Session(Connection& connection, Observer& observer, bus::MountOpen description);

  // Opens the session, unless it is open. read_only: the key does not allow one.
  Task<> open();
  // With a reader's key, the only steps are shared locks; others fail with read_only. The first lock opens the session.
  bool is_reader() const { return is_reader_; }
  void set_reader(bool is_reader) { is_reader_ = is_reader; }
  Task<> close();
  // Cancels its tasks, which may refer to the observer.
  void stop() { group_.cancel(); }
  // A step whose caller goes away is dropped, unless it has been sent.
  // For up to `delay`, it waits for another step to share a batch with. `epoch`: as in MountApply::epochs.
  Task<Applied> submit(MountStep step, Duration delay = {}, std::uint64_t epoch = 0);
  // Sends the delayed steps, and waits for all steps that have been submitted.
  Task<> barrier();

  // Ends the long poll of an idle session, which does not keep the lease.
  void note_activity();

  bool is_open() const { return term_ != 0; }
  bus::LockHolder holder() const { return {description_.mount, term_}; }
  bool has_lease() const;
  // Waits until the lease is valid, or the locks are lost.
  Task<> wait_for_lease();
  // Whether other mounts have wanted locks on the file lately, so that its token is not worth having.
  bool is_contended(InodeId file) const;
  void note_contention(InodeId file);

 private:
  struct Waiting {
    MountStep step;
    Promise<Applied> promise;
    std::uint64_t epoch = 0;
  };

  Task<> begin();
  void start_sending();
  Task<> send_batches();
  std::vector<Waiting> take_batch();
  Task<> send(std::vector<Waiting>* batch);
  void deliver(std::vector<Waiting>& batch, const bus::MountApply::Reply& reply, bool same_term);
  void start_polling();
  Duration poll_time() const;
  Task<> poll(std::uint64_t mount);
  Task<> give_back(InodeId file);
  void extend_lease(Instant asked);
  // `term` 0: the master no longer has the session.
  void lose_locks(std::uint64_t term);
  void choose_id();

  // Set once.
  Connection& connection_;
  Observer& observer_;

  // State.
  bus::MountOpen description_;
  std::uint64_t term_ = 0;  // 0: the session is not open
  std::uint64_t last_batch_ = 0, finished_batch_ = 0;
  Instant lease_end_{};
  std::uint64_t poll_task_ = 0;
  bool is_reader_ = false, polls_idly_ = false;
  bool sending_ = false, closed_ = false;
  std::deque<Waiting> waiting_;
  std::set<InodeId> returning_;
  std::map<InodeId, Instant> contended_;  // until when
  WaitList<> changed_;                    // the lease, the term, or a batch has ended
  SingleFlight<int> opening_;
  TaskGroup group_;
};

}  // namespace gfs::mount
