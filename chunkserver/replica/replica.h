// Replica: this server as a member of its chunks' configurations. It applies mutations in the order of their serials
// and adopts versions, in the same way as primary and as secondary.
//
// A mutation must have the expected version, primary and serial. A serial that was already applied gets the same answer
// again. One that comes too early waits for its turn, within limits. prepare() is a fence: no mutation of an older
// version is applied afterwards.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/runtime/wait_list.h"
#include "bus/endpoint.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "chunkserver/disks/disk_set.h"
#include "chunkserver/replica/background_pace.h"
#include "chunkserver/replica/commit_marks.h"
#include "chunkserver/replica/staging.h"
#include "chunkserver/replica/write_order.h"

namespace gfs::chunkserver {

struct ReplicaSettings {
  Duration data_wait = 1s;
  Duration order_wait = 2s;       // how long a mutation waits for earlier serials
  std::size_t waiting_max = 256;  // waiting mutations of one chunk
  std::size_t marks_max = 65536;  // chunks whose committed length is remembered
};

class Replica {
 public:
  Replica(Executor& executor, DiskSet& disks, Staging& staging, BackgroundPace& pace, ReplicaSettings settings);

  // Bus handlers for orders of primaries.
  Task<bus::PrepareVersion::Reply> prepare_version(bus::PrepareVersion ask, bus::Caller caller);
  Task<bus::AdoptVersion::Reply> adopt_version(bus::AdoptVersion ask, bus::Caller caller);
  Task<bus::ApplyWrite::Reply> apply_write(bus::ApplyWrite ask, bus::Caller caller);
  Task<bus::ApplyBatch::Reply> apply_batch(bus::ApplyBatch ask, bus::Caller caller);
  Task<bus::SyncReplica::Reply> sync_replica(bus::SyncReplica ask, bus::Caller caller);
  Task<bus::Done> committed(bus::Committed ask, bus::Caller caller);

  // Promises the version, durably, and calls on_fenced. The primary uses it for its own replica, too.
  Task<bus::PrepareVersion::Reply> prepare(ChunkHandle handle, Version version, ServerId primary);
  // Adopts the version, durably, and calls on_fenced. conflict: the replica differs from the base.
  Task<std::uint64_t> adopt(bus::AdoptVersion ask);
  // Applies one mutation in its turn; returns the chunk's length. Goes on when the caller goes away. `staged_for`: a
  // secondary drops the staged bytes when the mutation has succeeded here; a primary keeps them until all members have
  // it.
  enum class StagedFor : std::uint8_t { secondary, primary };
  Task<std::uint64_t> apply(Mutation mutation, Instant until, StagedFor staged_for);

  // How much is known to be committed.
  CommitMarks& marks() { return marks_; }

  // Called when a version was promised or adopted: mutations of older versions have ended.
  std::function<void(ChunkHandle, Version)> on_fenced;
  // Called before an adoption, with the data addresses of the chunk's other members; may be empty.
  std::function<void(const std::vector<bus::Address>&)> on_peers;
  // Called for each applied mutation (for tests); may be empty.
  std::function<void(ChunkHandle, Version, Serial, RequestId)> on_applied;

 private:
  struct Waiter {
    Serial serial;
    Promise<void> woken;
  };
  struct Orders {
    WriteOrder order;
    std::map<std::pair<Version, Serial>, WaitList<std::uint64_t>> under_way;
    std::vector<std::shared_ptr<Waiter>> waiting;
  };

  // Waits until a master has registered this server with the chunk's disk: before that, the disk may be an older image
  // that has forgotten its promises and mutations. overloaded: it takes too long; try again.
  Task<> compared(ChunkHandle handle, Instant until);
  Result<ChunkInfo> current(ChunkHandle handle, Version version) const;
  Task<> gather(Mutation* mutation, const bus::ApplyWrite* ask, Instant until);
  Orders& orders_of(const ChunkInfo& held);
  Task<> wait_for_turn(ChunkHandle handle, Version version, Serial serial, Instant until);
  static std::vector<std::shared_ptr<Waiter>> take_woken(Orders& orders);
  void finished(ChunkHandle handle, Version version, Serial serial, RequestId id, StagedFor staged_for,
                Result<std::uint64_t> length);

  Executor& executor_;
  DiskSet& disks_;
  Staging& staging_;
  BackgroundPace& pace_;
  ReplicaSettings settings_;
  CommitMarks marks_;
  std::map<ChunkHandle, Orders> orders_;  // only chunks with running or waiting mutations; the store knows the others
  TaskGroup tasks_;
};

}  // namespace gfs::chunkserver
