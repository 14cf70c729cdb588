// MasterState: everything that the log rebuilds. apply() decides.
//
// A deterministic state machine: the same ops in the same order give the same state and the same decisions. The check
// before an op is logged is only a filter. The decision is made by apply(): of two creates of one name in a batch one
// succeeds, and the same one at every replay. Readers see only applied state.
//
// Two kinds of time. Ages (of the trash, leases of consumers, sessions, maintenance) are measured by the master's time:
// it runs only while a master runs, as its monotonic clock does. A new leader continues from the last logged time.
// Setting a wall clock neither ends a time nor stops it. Times that people read (mtimes, events) are those of the wall
// clock, right or wrong.
//
// Each op has its own checks, changes and events (op_traits.h). This class dispatches to them.
//
// Owned by Replica; pure.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/time.h"
#include "bus/messages/events.h"
#include "master/state/op.h"
#include "master/state/replay_rules.h"
#include "master/state/state_tables.h"

namespace gfs::master {

// Sees each op right before and right after the state applies it. An op that repeats a decided request is not applied.
class StateObserver {
 public:
  virtual ~StateObserver() = default;
  virtual void before(const Op& op) = 0;
  // `drafts`: those of FileEvents.
  virtual void after(const Op& op, const Decision& decision, std::vector<bus::Event> drafts) = 0;
};

// Hears, during apply(), of each change that an open, a lookup or a listing could show. `mount` is the session whose batch
// is being applied, or 0.
class ChangeWatcher {
 public:
  virtual ~ChangeWatcher() = default;
  // The attributes, the content or the entries of the inode change. It still has the names that it had before.
  virtual void before_change(InodeId inode, std::uint64_t mount) = 0;
  // The directory is about to be moved or removed, with everything below it.
  virtual void before_detach(InodeId directory, std::uint64_t mount) = 0;
  // An expiry rule may begin to apply to the inode, and to everything below it.
  virtual void before_expiring(InodeId inode) = 0;
};

class MasterState {
 public:
  static constexpr std::size_t kDroppedMax = 4096;
  static constexpr std::size_t kDisksMax = 64;                       // of one server
  static constexpr WallMs kKeptMax = 3650ll * 24 * 3600 * 1000;      // the longest time in the trash
  static constexpr WallMs kUnfinishedKept = 3600ll * 1000;           // of a file without a name, after its last write
  static constexpr WallMs kKeptInNewEpoch = 3ll * 24 * 3600 * 1000;  // the trash is not purged before

  explicit MasterState(std::uint64_t chunk_size = kChunkSize) : chunk_size_(chunk_size) {}

  // Decides ops that need no entry in the log: repeated requests, impossible ones, and, for an op without a request id,
  // those that are impossible now. Only a filter: nullopt means that apply() will decide.
  std::optional<Decision> check(const Op& op) const;
  // `index`: of the op's entry in the log.
  Decision apply(const Op& op, std::uint64_t index);
  Decision apply(const Op& op) { return apply(op, index_ + 1); }
  // The earlier decision about a request; record_expired if it was dropped; nullopt for a new request.
  std::optional<Decision> repeated(const OpHeader& header) const;

  const Namespace& names() const { return tables_.names; }
  const ChunkTable& chunks() const { return tables_.chunks; }
  std::uint64_t chunk_size() const { return chunk_size_; }
  // The largest possible file.
  std::uint64_t size_max() const { return chunk_size_ * kChunksMax; }
  const ClientSessions& sessions() const { return tables_.sessions; }
  const std::map<ServerId, KnownServer>& servers() const { return tables_.servers; }
  // Operators' settings for servers and for repair.
  const Directives& directives() const { return tables_.directives; }
  const Alerts& alerts() const { return tables_.alerts; }
  const PackHolds& pack_holds() const { return tables_.pack_holds; }
  const SnapshotSchedules& schedules() const { return tables_.schedules; }
  const ExpiryRules& expiry() const { return tables_.expiry; }
  const DeletionRecords& deletions() const { return tables_.deletions; }
  const RestorePoint& restored() const { return tables_.restored; }
  const WriteClaims& claims() const { return tables_.claims; }
  const Undeletes& undeletes() const { return tables_.undeletes; }
  const UnfinishedCuts& cuts() const { return tables_.cuts; }
  const WorkRecords& work() const { return tables_.work; }
  // The order of a file that is written at this time of the master.
  WallMs order_at(WallMs time) const { return time + tables_.order_lead; }
  // Positions of event consumers.
  const Cursors& cursors() const { return tables_.cursors; }
  const ConsumerGroups& groups() const { return tables_.groups; }
  const DirectoryGroups& directory_groups() const { return tables_.directory_groups; }
  const MountSessions& mounts() const { return tables_.mounts; }
  // The masters of the group, by id. None: this master never had another one.
  const std::vector<bus::MasterInfo>& masters() const { return tables_.masters; }
  // The level of the log, and the rules by which apply() decides at that level. Services need neither.
  std::uint32_t level() const { return tables_.level; }
  ReplayRules rules() const { return {tables_.level, !tables_.servers.empty()}; }
  // The keys that the cluster accepts.
  const KeyTable& keys() const { return tables_.keys; }
  // The last presence that was reported to event subscribers.
  Presence presence(ServerId server) const;
  // What is known of a server's disk; null: nothing.
  const SeenDisk* seen_disk(ServerId server, DiskId disk) const;
  // The highest handle that was ever given to a chunk.
  ChunkHandle last_handle() const { return tables_.last_handle; }
  // The last applied op.
  std::uint64_t index() const { return index_; }
  WallMs last_time() const { return last_time_; }
  // The wall clock's time at the last applied op.
  WallMs shown_time() const { return shown_time_; }
  // The master's time at `now`, an instant of this process. Before start_clock(): that of the last op.
  WallMs time_at(Instant now) const {
    return clock_ ? std::max(last_time_, clock_->time + to_ms(now - clock_->at)) : last_time_;
  }
  // The master's time goes on from that of the last op. In a new cluster it begins at `wall`. A repeat has no effect.
  void start_clock(Instant now, WallMs wall) {
    if (!clock_) clock_ = Clock{now, last_time_ > 0 ? last_time_ : std::clamp<WallMs>(wall, 1, kShownMax)};
  }
  // Another master leads: the time is that of its ops until start_clock().
  void stop_clock() { clock_.reset(); }
  static constexpr WallMs kShownMax = (1ll << 43) - 1;  // the latest mtime that an inode can have
  // The epoch of the log after the last applied op.
  std::uint64_t epoch() const { return tables_.epoch; }
  // No server that the state knows holds a version of a chunk that only the lost part of the log had.
  bool epoch_confirmed() const { return tables_.confirmed_epoch == tables_.epoch; }
  // stale_version: the caller relies on the chunks of an earlier epoch. 0 stands for any epoch.
  Result<> check_epoch(std::uint64_t expected) const;
  // Rises whenever the file may have lost bytes that were not synced.
  bus::Stamp loss_stamp(InodeId file) const { return bus::stamp_of(tables_.epoch, tables_.losses.last_of(file)); }
  // The bytes of a chunk of this file that are on the disks of all members.
  std::uint64_t synced_length(const Inode& file, const Chunk& chunk) const;
  // The state has the addresses of a file, and users have its offsets (bus/files/file_map.h).
  std::uint64_t gaps_before(InodeId file, std::uint64_t address) const { return names().gaps_before(file, address); }
  std::uint64_t offset_of(InodeId file, std::uint64_t address) const { return address - gaps_before(file, address); }
  std::uint64_t size_of(InodeId file) const { return offset_of(file, names().inode(file)->bytes()); }
  // The address at which the file ends if it has this size.
  std::uint64_t end_address(InodeId file, std::uint64_t size) const;
  // Where the file begins, for the text of a refusal.
  std::uint64_t shown_begin(InodeId file) const;
  // Chunks that lost their last file since the previous call, at most kDroppedMax. A hint where replicas may be left;
  // not part of the state.
  std::vector<DroppedChunk> take_dropped() { return std::exchange(dropped_, {}); }
  // The same for the chunks that have begun to count with more bytes, which may be holes.
  std::vector<ChunkRange> take_unmeasured() { return std::exchange(unmeasured_, {}); }
  // At most one observer; nullptr for none. It is not part of the state: assigning another state replaces it, too.
  void observe(StateObserver* observer) { observer_ = observer; }
  // `attached` is called, during apply(), before an existing inode gets a name in a directory. Like the observer, it is not
  // part of the state.
  using Attached = std::function<void(InodeId directory, InodeId inode)>;
  void on_attach(Attached attached) { attached_ = std::move(attached); }
  // The same for a watcher; nullptr for none.
  void watch(ChangeWatcher* watcher) { watcher_ = watcher; }
  ChangeWatcher* watcher() const { return watcher_; }
  // The same for each change that a quota refuses, also before it reaches the log.
  void on_quota_refusal(DirectoryPolicies::Refused refused) {
    tables_.names.policies().on_refusal = std::move(refused);
  }

  // not_found, is_a_directory; invalid_argument for a link or a special file.
  Result<> check_file(InodeId inode) const;
  // The same, and refused for a file in a snapshot.
  Result<> check_changeable_file(InodeId inode) const;
  // not_kept: retention has deleted the chunk at this index. The error says where the file begins.
  Result<> check_kept(InodeId file, std::uint32_t index) const;

  // The inode as clients see it. `path`: the path by which it was found.
  bus::FileInfo info(InodeId inode, std::string path) const;

  // Equal states give equal text. `gfs-cli log stat --state` prints its hash, so the text of a state never changes.
  std::string dump() const;

 private:
  friend class FrozenState;
  friend class StateLoader;

  // Set once.
  std::uint64_t chunk_size_;

  // State.
  std::uint64_t index_ = 0;
  WallMs last_time_ = 0, shown_time_ = 0;
  StateTables tables_;

  // Not logged.
  struct Clock {
    Instant at{};
    WallMs time = 0;
  };
  std::optional<Clock> clock_;
  std::vector<DroppedChunk> dropped_;
  std::vector<ChunkRange> unmeasured_;
  StateObserver* observer_ = nullptr;
  Attached attached_;
  ChangeWatcher* watcher_ = nullptr;
};

}  // namespace gfs::master
