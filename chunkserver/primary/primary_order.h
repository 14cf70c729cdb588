// PrimaryOrder: orders the mutations of the chunks that this server is primary of. It gives each mutation its serial,
// has it applied here and on every secondary, and reports the result. If a member fails, the master decides.
//
//   session valid?    checked right before a serial is taken
//   still primary?    after a pause of the process (stopped, suspended), the members are asked whether they know a
//                     newer version, before a serial is taken or anything is acknowledged
//   then              applied here and on all secondaries in parallel; later serials do not wait for earlier answers
//   a member fails    the client is answered at once (replica_failed: may have happened). The master gets a report, and
//                     grants the next version, with or without that member. Until then the mutation is retried from
//                     time to time, and each new failure is reported again
//   all have it       committed; the secondaries learn it with the next order, or separately if none follows soon
//   frozen            order(), the only place where serials are taken, takes no more. The master will grant the next
//                     version or replace the chunk. Known requests are still answered; reads and syncs still work
//
// A newer version ends all pending mutations of the old one. Those that were applied are kept: its reconcile step
// copies them to all members.
//
// Owned by ChunkServer; lives on its executor's thread. Mutations are completed even if the client goes away.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/runtime/single_flight.h"
#include "bus/endpoint.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "chunkserver/heartbeat/master_link.h"
#include "chunkserver/heartbeat/session.h"
#include "chunkserver/primary/apply_batcher.h"
#include "chunkserver/primary/apply_timer.h"
#include "chunkserver/primary/delayed_chunks.h"
#include "chunkserver/primary/primary_chunk.h"
#include "chunkserver/replica/push_service.h"
#include "chunkserver/replica/replica.h"
#include "chunkserver/replica/staging.h"

namespace gfs::chunkserver {

struct WriteSettings {
  Duration data_wait = 1s;
  Duration try_time = 1s;  // for one ApplyWrite, without progress
  int tries = 3;
  Duration push_within = 10s;        // a member that lacks a mutation's bytes for longer is reported
  std::size_t pending_max = 256;     // of one chunk
  Duration records_age = 5min;       // an idle chunk forgets its answers; no client repeats for that long
  std::size_t idle_versions = 4096;  // with more active versions, such chunks lose theirs
  Duration announce_after = 5ms;     // if no other order follows
  Duration lag_max = 2s;             // ack=primary: wait for a secondary that is further behind than this ...
  std::size_t backlog_max = 64;      // ... or has more pending mutations than this
  Duration freeze_time = 2s;         // for mutations ordered before a freeze; the master waits 5 s for the answer
  Duration stall = 2s;               // the process counts as paused if the loop did not run for this long
  Duration report_every = 500ms;     // the same member of a chunk
  Duration retry_first = 2s;         // a refused mutation is retried after this, then after twice that and so on ...
  Duration retry_most = 30s;         // ... up to this, even if there are no new mutations
  std::uint64_t chunk_size = kChunkSize;
};

class PrimaryOrder {
 public:
  using Chunk = std::shared_ptr<PrimaryChunk>;

  PrimaryOrder(bus::Endpoint& endpoint, DiskSet& disks, Staging& staging, PushService& pushes, Replica& replica,
               Session& session, MasterLink& master, ServerId self, WriteSettings settings);
  ~PrimaryOrder();
  PrimaryOrder(const PrimaryOrder&) = delete;
  PrimaryOrder& operator=(const PrimaryOrder&) = delete;

  // Every member has adopted the version: it is active now. At most once per (chunk, version) and process. `ordered`:
  // when the order arrived. The version is frozen from the start if the configuration says so.
  void activate(bus::Configure configuration, std::vector<ServerId> damaged, Instant ordered);
  bool active(ChunkHandle handle, Version version) const;
  // How far the version is committed; nothing: it is not active here.
  std::optional<CommittedTo> committed(ChunkHandle handle, Version version) const;
  // As passed to activate().
  std::vector<ServerId> damaged(ChunkHandle handle) const;
  // The version that is active here; {0}: none.
  Version leads(ChunkHandle handle) const;
  // Takes no more serials of the version, for good and whatever the result. Returns when everything ordered so far is
  // on all members. replica_failed: names the members that did not confirm in time. stale_version: it is not active, or
  // has ended.
  Task<> freeze(ChunkHandle handle, Version version);
  // Takes no more serials of any version that is active now.
  void freeze_all();
  bool frozen(ChunkHandle handle, Version version) const;
  // Ends the pending mutations of older versions.
  void end_below(ChunkHandle handle, Version version);
  // The chunk belongs to no file any more, or has other members: requests get not_found until a version newer than
  // `version` is active here. Ignored if a newer version was promised or adopted meanwhile, because the order came
  // late.
  void release(ChunkHandle handle, Version version);
  bool released(ChunkHandle handle, Version version) const;

  // not_primary, stale_version, lease_lost, not_found (released).
  Result<Chunk> primary_of(ChunkHandle handle, Version version);
  // Makes sure that no newer version was granted while this process was paused. Usually returns at once.
  Task<> check_current(Chunk chunk);
  // Retries mutations that a member has refused. Call before a new serial is taken.
  Task<> retry_refused(Chunk chunk);
  // corrupt: the mutation would keep old bytes of a block that no member has whole, so the result could not be read.
  Task<> readable_around(Chunk chunk, std::uint64_t offset, std::uint64_t size);
  // not_primary: the version is frozen.
  Result<> unfrozen(const PrimaryChunk& chunk) const;
  // This server has no room for a mutation (`why`), but other members may have: the master is asked for another primary.
  // not_primary: it has one. Else fails with `why`.
  Task<> give_way(Chunk chunk, Error why);
  // overloaded: too many mutations are pending. not_primary: as unfrozen().
  Result<> room(const PrimaryChunk& chunk) const;
  // Takes the next serial, unless the version is frozen (not_primary). The caller has just checked everything else and
  // has not awaited anything since.
  Result<std::shared_ptr<OrderedWrite>> order(Chunk chunk, Mutation mutation, std::vector<std::uint32_t> wire,
                                              Delivery delivery = Delivery::pushed);
  // Waits until the mutation may be acknowledged. Retries earlier mutations that are stuck. replica_failed.
  Task<> done(Chunk chunk, std::shared_ptr<OrderedWrite> write);
  // After done(): whether every member has synced the mutation together with applying it.
  Task<bool> synced_with_order(Chunk chunk, std::shared_ptr<OrderedWrite> write);
  // Waits until everything ordered so far is on all members. replica_failed, stale_version.
  Task<> settled(Chunk chunk);

  Task<bus::AskCommitted::Reply> ask_committed(bus::AskCommitted ask, bus::Caller caller);

  // Everything ordered up to `through` is on the members' disks.
  void note_synced(const PrimaryChunk& chunk, Serial through) const {
    if (on_synced && chunk.committed <= through) on_synced(chunk.handle);
  }

  // Called when bytes were written to a chunk, on all members, and when a version begins; `over`: they replaced others.
  // May be empty.
  std::function<void(ChunkHandle, bool over)> on_written;
  // Called when everything written to a chunk so far was synced. May be empty.
  std::function<void(ChunkHandle)> on_synced;
  // Called for each mutation that was acknowledged to a client (for tests); may be empty.
  std::function<void(ChunkHandle, Version, Serial, RequestId)> on_acknowledged;

  // False while a mutation of the chunk waits for a member that does not answer.
  bool members_answer(ChunkHandle handle) const;
  // Whether a mutation is on its way to some members, so that they may differ.
  bool is_mutating(ChunkHandle handle) const;
  DelayedChunks& delays() { return delays_; }

  const WriteSettings& settings() const { return settings_; }
  std::string name_of(const PrimaryChunk& chunk, std::size_t member) const;

 private:
  // The wait for pushed bytes does not count, because an earlier member of the chain may have caused it.
  void note_latency(const ApplyTimer& timer, Duration for_push = {}) {
    master_.note_latency(timer.member(), timer.share(endpoint_.executor().now() - for_push));
  }
  void drive(Chunk chunk, std::shared_ptr<OrderedWrite> write);
  Task<> apply_here(Chunk chunk, std::shared_ptr<OrderedWrite> write);
  Task<> apply_there(Chunk chunk, std::shared_ptr<OrderedWrite> write, std::size_t member);
  // Whether a member refused a mutation only because its bytes or an earlier mutation are late. Waits a little then.
  Task<bool> wait_if_late(Chunk chunk, std::shared_ptr<OrderedWrite> write, std::size_t member, Code code);
  Task<> push_again(bus::Member member, std::shared_ptr<OrderedWrite> write);
  bus::ApplyWrite order_for(const PrimaryChunk& chunk, const OrderedWrite& write, bool with_bytes) const;
  void confirmed_through(const Chunk& chunk, Serial serial, std::size_t member);
  void confirmed(Chunk chunk, std::shared_ptr<OrderedWrite> write, std::size_t member);
  void commit(Chunk chunk, const OrderedWrite& write);
  void refused(Chunk chunk, OrderedWrite& write, std::size_t member, Error error);
  void fail_waiters(PrimaryChunk& chunk, OrderedWrite& write);
  void answer(Chunk chunk, OrderedWrite& write);
  Error unconfirmed(const PrimaryChunk& chunk) const;
  bool lags(const PrimaryChunk& chunk) const;
  bool may_acknowledge_alone(const PrimaryChunk& chunk) const;
  bool needs_check(const PrimaryChunk& chunk);  // also detects a pause that the timer has not seen yet
  Task<> answer_if_current(Chunk chunk, WaitList<> waiters);
  Task<> ask_if_current(bus::Member member, bus::PrepareVersion ask);
  static std::vector<std::shared_ptr<OrderedWrite>> refused_writes(const PrimaryChunk& chunk);
  Task<> retry_until_applied(Chunk chunk);
  static bool waits_for_earlier(const PrimaryChunk& chunk, const OrderedWrite& write, std::size_t member, Code code);
  void report_failure(Chunk chunk, std::size_t member, Instant since, const Error& error);
  void announce(Chunk chunk);
  Task<> announce_soon(Chunk chunk);
  void forget_idle();
  void watch_stalls();

  // Set once.
  bus::Endpoint& endpoint_;
  DiskSet& disks_;
  Staging& staging_;
  PushService& pushes_;
  Replica& replica_;
  Session& session_;
  MasterLink& master_;
  ServerId self_;
  WriteSettings settings_;

  // State.
  std::map<ChunkHandle, Chunk> chunks_;
  std::map<ChunkHandle, Version> released_;  // this version and all older ones
  std::deque<ChunkHandle> released_order_;
  Instant forget_next_{};
  Instant turn_{};     // when the loop was last seen running
  Instant stalled_{};  // when the last pause was detected
  TimerId watch_ = 0;
  const std::shared_ptr<ApplyTimer::Loads> loads_ = std::make_shared<ApplyTimer::Loads>();
  DelayedChunks delays_{endpoint_.executor(), [this](RequestId id) { return pushes_.in_transit(id); }};
  ApplyBatcher batcher_;
  SingleFlight<std::pair<ChunkHandle, Version>, Version> handovers_;
  TaskGroup tasks_;
};

}  // namespace gfs::chunkserver
