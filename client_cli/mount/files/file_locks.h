// FileLocks: the locks on one open file.
//
// With the file's token the mount decides alone. Without it, the master has an exact copy of the table, so every change
// is a step. Writes are committed before a release is sent to the master, and caches are dropped after it has granted
// anything. So each holder sees the writes of the one before.
//
// Owned by OpenFiles; one thread. The file outlives it.
#pragma once

#include <memory>

#include "client_cli/mount/files/file.h"
#include "client_cli/mount/files/lock_table.h"

namespace gfs::mount {

class FileLocks {
 public:
  FileLocks(Services& services, File& file, NodeId node) : services_(services), file_(file), node_(node) {}

  // conflict: the lock is not free, and the request is not blocking.
  Task<> set(HandleId handle, LockRequest request);
  Task<std::optional<LockConflict>> test(LockRequest request);
  Task<> release(HandleId handle);
  // Returns the token. The locks that processes hold remain.
  Task<> give_back();
  // The master has taken everything away.
  void note_lost();

  const LockTable& held() const { return held_; }
  // Whether the master has a token or a lock of this mount.
  bool granted() const { return token_ || !published_.empty(); }
  bool busy() const { return turn_.available() == 0; }

 private:
  enum class Attempt : std::uint8_t { done, held_here, held_elsewhere };

  // Repeats an attempt that has failed only because an unused token was lost.
  Task<Attempt> attempt_for(HandleId handle, LockRequest request);
  // Runs to its end even if the caller goes away, which `caller` then shows.
  Task<Attempt> attempt(HandleId handle, LockRequest request, std::weak_ptr<void> caller);
  Task<> release_in_turn(HandleId handle);
  Task<> give_back_in_turn();
  // These need the turn.
  Task<> wait_for_lease();
  Task<> commit_writes();
  bool attaches_to_wal(const bus::FileLock& lock) const;
  bool excludes_mounts(const bus::FileLock& lock) const;
  // Returns the locks that other mounts must respect.
  std::vector<bus::FileLock> for_master(const LockTable& table) const;
  // Makes `next` the table. The master must already have granted all of it.
  Task<> adopt(LockTable next);
  Task<> publish(std::vector<bus::FileLock> locks, bool wants_token);
  Task<> drop_caches(ThreadId holder);

  // Waits for other mounts. Returns the lock that stays in the way, if the request is not blocking.
  Task<std::optional<LockConflict>> await_others(LockRequest request);
  // Whether locks hold only on this mount, because the file cannot change.
  bool is_local() const { return file_.view().record().read_only; }

  // Set once.
  Services& services_;
  File& file_;
  const NodeId node_;

  // State.
  LockTable held_;
  std::vector<bus::FileLock> published_;
  bool token_ = false;
  std::optional<std::uint64_t> exclusive_from_;  // Services::writes, at the first exclusive lock since commit_writes()
  Semaphore turn_{1};
  WaitList<> released_;
  TaskGroup group_;
};

}  // namespace gfs::mount
