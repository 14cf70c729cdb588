// MountLeases: when this leader has last heard from each session, and which tokens it recalls from it.
//
// Soft state. A session that this leader has not heard from counts as heard when it began to lead, so every session gets
// a full lease after a failover.
//
// A reader's key must not stop writers for ever. Its session is fenced only after its lease has expired, like any other,
// because it may be reading until then. So the leader withholds the lease of a reader that has kept a writer out too long.
//
// Owned by Mounts; lives on its loop.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/runtime/executor.h"
#include "base/runtime/wait_list.h"
#include "master/state/state.h"

namespace gfs::master {

class MountLeases {
 public:
  static constexpr Duration kLease = std::chrono::milliseconds(bus::MountOpen::kLeaseMs);

  MountLeases(const MasterState& state, Executor& executor)
      : state_(state), executor_(executor), began_(executor.now()) {}

  // Called when this master begins to serve.
  void start() { began_ = executor_.now(); }
  // unavailable: the lease is withheld.
  Result<> renew(std::uint64_t mount, bool is_reader);
  // nullopt: the session has sent nothing to this leader.
  std::optional<Instant> heard(std::uint64_t mount) const;
  // A poll that is longer than half a lease announces that an idle session will send nothing before `until`.
  void note_poll(std::uint64_t mount, Instant until);
  // The announced pause of a session without locks does not count.
  Duration silence(std::uint64_t mount) const;
  bool expired(std::uint64_t mount) const { return silence(mount) > kLease; }

  bool is_reader(std::uint64_t mount) const;
  // Notes that a writer wants a lock which conflicts with one of this reader. Returns whether that has lasted too long.
  bool note_kept_out(std::uint64_t reader, InodeId file, const bus::FileLock& wanted);
  // The session's locks have changed, so it may no longer keep those writers out.
  void forget_admitted(std::uint64_t mount);
  // Refuses to renew the lease in the session's present term.
  void withhold(std::uint64_t mount);
  bool is_withheld(std::uint64_t mount) const;

  void set_counters(std::uint64_t mount, const bus::MountCounters& counters) { leases_[mount].counters = counters; }
  bus::MountCounters counters(std::uint64_t mount) const;
  // As in bus::MountWait, and as in bus::ListMounts.
  void set_version(std::uint64_t mount, std::string_view version);
  std::string version(std::uint64_t mount) const;

  // Asks the session for the file's token, for as long as it has it, but at most until `until`.
  void recall(std::uint64_t mount, InodeId file, Instant until);
  // Also forgets the recalls that are over.
  std::vector<InodeId> recalled(std::uint64_t mount);

  // Both return at `until` at the latest.
  Task<> wait_for_news(std::uint64_t mount, Instant until);
  Task<> wait_for_locks(Instant until);
  // The session has a recall, has another term, or has ended.
  void tell_news(std::uint64_t mount);
  // Locks or tokens may have been released.
  void tell_locks() { locks_changed_.tell(); }

  // Drops the records of sessions that have ended.
  void forget_ended();

 private:
  struct KeptOut {
    bus::FileLock wanted;
    Instant since;
    std::uint64_t term = 0;  // of the reader
  };
  struct Lease {
    std::optional<Instant> heard;
    Instant idle_until{};
    bus::MountCounters counters;
    std::string version;
    std::map<InodeId, Instant> recalls;
    bool is_reader = false;
    std::map<InodeId, KeptOut> kept_out;
    std::uint64_t withheld_term = 0;
    WaitList<> news;
  };

  Task<> wait_until(Future<void> told, Instant until);

  const MasterState& state_;
  Executor& executor_;
  Instant began_;
  std::map<std::uint64_t, Lease> leases_;
  WaitList<> locks_changed_;
};

}  // namespace gfs::master
