// MountSessions: the sessions of mounts, the results of their latest batches, and their locks.
//
// For each file, either one session has the token and decides about locks on its own, or the table has the exact locks
// of every session. Locks may outlive their file; the session releases them.
//
// Pure: part of the state that the log rebuilds. Owned by MasterState. Leases are not part of it (mount_leases.h).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"
#include "bus/messages/client/mount.h"

namespace gfs::master {

using StepResults = std::vector<bus::MountApply::StepResult>;

struct MountSession {
  std::string key;  // the name of the key that opened it; empty in a cluster without keys
  std::string host, mountpoint, path;
  WallMs noted = 0;  // the master's time at which the log last showed that it was in use
  std::uint64_t term = 1;
  bool revoked = false;      // its locks belong to the previous term, and are released when their files are fenced
  std::uint64_t number = 0;  // of the latest batch
  StepResults results = {};
  std::set<InodeId> files = {};  // on which it has locks or the token
  std::size_t locks = 0;         // on all these files; a token counts as one
};

// What one session has on one file.
struct HeldLocks {
  bool token = false;
  std::vector<bus::FileLock> locks;  // empty with the token

  bool allows_writes() const;
  // nullptr: none of `locks` conflicts.
  const bus::FileLock* conflict_with(const bus::FileLock& wanted) const;
};

class MountSessions {
 public:
  static constexpr std::size_t kMax = 1024;
  static constexpr std::size_t kLocksMax = 250'000;  // of all sessions; a token counts as one
  static constexpr WallMs kLingerMs = 60'000;        // for a mount to learn that a file was removed, and to keep it
  // What the sessions of one key have together. A key that is limited to a directory cannot use up the whole table.
  struct Share {
    std::size_t sessions, locks;
  };
  static constexpr Share kLimitedShare{kMax / 8, kLocksMax / 8};
  using Holders = std::map<std::uint64_t, HeldLocks>;

  const std::map<std::uint64_t, MountSession>& all() const { return sessions_; }
  // nullptr: there is no such session.
  const MountSession* find(std::uint64_t mount) const;
  // not_found; not_allowed: another key has opened it.
  Result<const MountSession*> find(std::uint64_t mount, std::string_view key) const;
  // refused: the session has ended, or has lost its locks.
  Result<> check_holder(const bus::LockHolder& holder) const;
  const Holders& holders(InodeId file) const;
  bool has_token(std::uint64_t mount, InodeId file) const;
  Share share_of(std::string_view key) const;
  std::size_t locked_files() const { return holders_.size(); }

  // The functions below need a new session (open) or an existing one (all others).
  void open(std::uint64_t mount, MountSession session);
  void close(std::uint64_t mount);
  void renew(std::uint64_t mount, WallMs now) { sessions_.at(mount).noted = now; }
  void record_batch(std::uint64_t mount, std::uint64_t number, StepResults results);
  // Replaces the session's locks on a file, and returns whether it got the token instead. conflict, too_large.
  Result<bool> lock(std::uint64_t mount, InodeId file, std::vector<bus::FileLock> locks, bool wants_token,
                    bool limited_key);
  // Begins the session's next term. Its locks still conflict with others until release().
  void revoke(std::uint64_t mount);
  // Releases all locks except those on `remaining`, which is ordered.
  void release(std::uint64_t mount, const std::vector<InodeId>& remaining = {});

  // Each session has one piece, followed by those with its locks.
  std::vector<std::string> freeze() const;
  // Adds the next of these pieces; malformed.
  Result<> load(std::string_view piece);
  std::string dump() const;

 private:
  // Empty `held` removes the row.
  void set(std::uint64_t mount, InodeId file, HeldLocks held);

  std::map<std::uint64_t, MountSession> sessions_;
  std::map<InodeId, Holders> holders_;
  std::size_t locks_ = 0;
};

// invalid_argument, too_large.
Result<> check_locks(const std::vector<bus::FileLock>& locks);

}  // namespace gfs::master
