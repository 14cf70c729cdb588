// MasterState: everything that the log rebuilds. apply() decides.
//
// A deterministic state machine: the same ops in the same order give the same state and the same decisions. The check
// before an op is logged is only a filter. The decision is made by apply(): of two creates of one name in a batch one
// succeeds, and the same one at every replay. Readers see only applied state.
//
// Two kinds of time. Ages (of the trash, leases of consumers, sessions, maintenance) are measured by the master's time:
// it runs only while a master runs, as its monotonic clock does, and never goes back. Setting a wall clock neither ends
// a time nor stops it. Times that people read (mtimes, events) are those of the wall clock, right or wrong.
//
// Owned by Master; pure.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/time.h"
#include "master/chunks/chunk_table.h"
#include "master/namespace/namespace.h"
#include "master/state/client_sessions.h"
#include "master/state/consumer_groups.h"
#include "master/state/cursors.h"
#include "master/state/directives.h"
#include "master/state/health/alerts.h"
#include "master/state/key_table.h"
#include "master/state/op.h"

namespace gfs::master {

// A chunkserver that the cluster knows, alive or not.
struct KnownServer {
  std::string control, data, rack;
  std::string name = {};  // empty: an older program registered it
  bool operator==(const KnownServer&) const = default;
};

// Sees each op right before and right after the state applies it. An op that repeats a decided request is not applied.
class StateObserver {
 public:
  virtual ~StateObserver() = default;
  virtual void before(const Op& op) = 0;
  virtual void after(const Op& op, const Decision& decision) = 0;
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

  const Namespace& names() const { return namespace_; }
  const ChunkTable& chunks() const { return chunks_; }
  std::uint64_t chunk_size() const { return chunk_size_; }
  // The largest possible file.
  std::uint64_t size_max() const { return chunk_size_ * kChunksMax; }
  const ClientSessions& sessions() const { return sessions_; }
  const std::map<ServerId, KnownServer>& servers() const { return servers_; }
  // Operators' settings for servers and for repair.
  const Directives& directives() const { return directives_; }
  const Alerts& alerts() const { return alerts_; }
  // Positions of event consumers.
  const Cursors& cursors() const { return cursors_; }
  const ConsumerGroups& groups() const { return groups_; }
  // The masters of the group, by id. None: this master never had another one.
  const std::vector<bus::MasterInfo>& masters() const { return masters_; }
  // How new a program must be to read the log (op.h).
  std::uint32_t level() const { return level_; }
  // A log that knows no server is not in use yet, and may have any level.
  bool has_level(std::uint32_t level) const { return level <= level_ || servers_.empty(); }
  // Who is let into the cluster.
  const KeyTable& keys() const { return keys_; }
  // The last presence that was reported to event subscribers.
  Presence presence(ServerId server) const;
  // What is known of a server's disk; null: nothing.
  const SeenDisk* seen_disk(ServerId server, DiskId disk) const;
  // The highest handle that was ever given to a chunk.
  ChunkHandle last_handle() const { return last_handle_; }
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
  std::uint64_t epoch() const { return epoch_; }
  // Chunks that lost their last file since the previous call, at most kDroppedMax. A hint where replicas may be left;
  // not part of the state.
  std::vector<DroppedChunk> take_dropped() { return std::exchange(dropped_, {}); }
  // At most one observer; nullptr for none. It is not part of the state: assigning another state replaces it, too.
  void observe(StateObserver* observer) { observer_ = observer; }

  // The chunks that a copy of a tree will share.
  struct TreeChunks {
    struct Place {
      std::size_t file = 0;  // in `files`
      std::uint32_t index = 0;
      ChunkHandle handle;
    };
    std::vector<InodeId> files;
    std::vector<Place> chunks;  // that were written to
    std::vector<ChunkHandle> unwritten;
    // The written chunks that are not shared yet: they must be frozen before the copy. None in a read-only snapshot.
    std::vector<ChunkHandle> unfrozen;
    std::uint64_t digest = 0;  // of the places and versions of `unfrozen`
  };
  static constexpr std::size_t kSharedAtOnce = 50'000;
  // too_large: more than kSharedAtOnce chunks.
  Result<TreeChunks> tree_chunks(InodeId head) const;

  // not_kept: the file has let go of the chunk at this index, and says where it begins.
  Result<> check_kept(InodeId file, std::uint32_t index) const;

  // The inode as clients see it. `path`: the path by which it was found.
  bus::FileInfo info(InodeId inode, std::string path) const;

  // Equal states give equal text. `gfs-cli log stat --state` prints its hash, so the text of a state never changes.
  std::string dump() const;

 private:
  friend class FrozenState;
  friend class StateLoader;

  Result<> foresee(const CreateFileOp& op) const;
  Result<> foresee(const MakeDirectoryOp& op) const;
  Result<> foresee(const RenameOp& op) const;
  Result<> foresee(const MakeLinkOp& op) const;
  Result<> foresee(const SetAttributesOp& op) const;
  Result<> foresee(const RemoveOp& op) const;
  Result<> foresee(const SetSizeOp& op) const;
  Result<> foresee(const SetPolicyOp& op) const;
  Result<> foresee(const TruncateOp& op) const;
  Result<> foresee(const SetDirectoryPolicyOp& op) const;
  Result<> foresee(const BeginEpochOp& op) const;
  Result<> foresee(const SetRetentionOp& op) const;
  Result<> foresee(const SnapshotOp& op) const;
  Result<> foresee(const MarkServerOp& op) const;
  Result<> foresee(const ForgetServerOp& op) const;
  Result<> foresee(const SetCursorOp& op) const;
  Result<> foresee(const RemoveCursorOp& op) const;
  Result<> foresee(const TakeRecordsOp& op) const;
  Result<> foresee(const RemoveGroupOp& op) const;
  Result<> foresee(const SetLevelOp& op) const;
  template <class T>
  Result<> foresee(const T&) const {
    return {};
  }
  Result<> is_file(InodeId inode) const;
  // The same, and refused for a file in a snapshot.
  Result<> is_changeable_file(InodeId inode) const;
  Decision run(const CreateFileOp& op, WallMs now);
  Decision run(const MakeDirectoryOp& op, WallMs now);
  Decision run(const RenameOp& op, WallMs now);
  Decision run(const RemoveOp& op, WallMs now);
  Decision run(const SetSizeOp& op, WallMs now);
  Decision run(const AllocateChunkOp& op, WallMs now);
  Decision run(const ReconfigureOp& op, WallMs now);
  Decision run(const ActivateOp& op, WallMs now);
  Decision run(const AddServerOp& op, WallMs now);
  Decision run(const SealChunkOp& op, WallMs now);
  Decision run(const SetPolicyOp& op, WallMs now);
  Decision run(const TruncateOp& op, WallMs now);
  Decision run(const CloseClientOp& op, WallMs now);
  Decision run(const MarkAppendOp& op, WallMs now);
  Decision run(const RestoreOp& op, WallMs now);
  Decision run(const ExpireOp& op, WallMs now);
  Decision run(const PurgeOp& op, WallMs now);
  Decision run(const SetDirectoryPolicyOp& op, WallMs now);
  Decision run(const SetReplicasOp& op, WallMs now);
  Decision run(const BeginEpochOp& op, WallMs now);
  Decision run(const RestoreChunkOp& op, WallMs now);
  Decision run(const SnapshotOp& op, WallMs now);
  Decision run(const RemoveSnapshotOp& op, WallMs now);
  Decision run(const ReserveHandleOp& op, WallMs now);
  Decision run(const ReplaceChunkOp& op, WallMs now);
  Decision run(const ClaimChunkOp& op, WallMs now);
  Decision run(const MarkServerOp& op, WallMs now);
  Decision run(const ForgetServerOp& op, WallMs now);
  Decision run(const SetRepairOp& op, WallMs now);
  Decision run(const SetCursorOp& op, WallMs now);
  Decision run(const RemoveCursorOp& op, WallMs now);
  Decision run(const NoteServerOp& op, WallMs now);
  Decision run(const TakeRecordsOp& op, WallMs now);
  Decision run(const RemoveGroupOp& op, WallMs now);
  Decision run(const NoteDisksOp& op, WallMs now);
  Decision run(const BeginFileOp& op, WallMs now);
  Decision run(const FinishFileOp& op, WallMs now);
  Decision run(const DropFileOp& op, WallMs now);
  Decision run(const MakeLinkOp& op, WallMs now);
  Decision run(const SetAttributesOp& op, WallMs now);
  Decision run(const FinishPackOp& op, WallMs now);
  Decision run(const SetMastersOp& op, WallMs now);
  Decision run(const ChangeKeysOp& op, WallMs now);
  Decision run(const ChangeLimitedKeysOp& op, WallMs now);
  Decision run(const SetLevelOp& op, WallMs now);
  Decision run(const NoteAlertOp& op, WallMs now);
  Result<> name_packed(const FinishPackOp& op, const bus::FinishPack::File& file, WallMs now);
  // Drops a pack when no file has a part of it any more.
  void release_pack(ChunkHandle handle);
  // A new file, with the rules of the directory that it is to be in.
  Inode new_file(std::string_view path, std::uint32_t replicas, bool unasked) const;
  // What happens to something that a name is taken from. `keep`: as in RemoveOp.
  Namespace::Kept kept(std::string_view path, WallMs keep, WallMs now) const;
  Decision named(Result<Namespace::Renamed> renamed, const bus::Attributes& attributes = {});
  Decision run(const SetRetentionOp& op, WallMs now);
  Decision run(const LetGoOp& op, WallMs now);
  // Returns the number of chunks that the file had from that index on, up to `end`.
  std::size_t drop_chunks(InodeId inode, std::uint32_t first, std::uint32_t end = UINT32_MAX);
  // The rules for entries of the directory that holds the path's last name.
  bus::Policy rules_above(std::string_view path) const;

  // Set once.
  std::uint64_t chunk_size_;

  // State.
  std::uint64_t index_ = 0;
  std::uint64_t epoch_ = 1;
  WallMs last_time_ = 0, shown_time_ = 0;
  ChunkHandle last_handle_;
  Namespace namespace_;
  ChunkTable chunks_;
  ClientSessions sessions_;
  std::map<ServerId, KnownServer> servers_;
  Directives directives_;
  Alerts alerts_;
  Cursors cursors_;
  ConsumerGroups groups_;
  std::map<ServerId, Presence> absent_;  // lost or left
  std::map<ServerId, std::vector<SeenDisk>> disks_;
  std::vector<bus::MasterInfo> masters_;
  KeyTable keys_;
  std::uint32_t level_ = 1;

  // Not logged.
  struct Clock {
    Instant at{};
    WallMs time = 0;
  };
  std::optional<Clock> clock_;
  std::vector<DroppedChunk> dropped_;
  StateObserver* observer_ = nullptr;
};

}  // namespace gfs::master
