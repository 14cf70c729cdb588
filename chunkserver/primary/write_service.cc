#include "chunkserver/primary/write_service.h"

#include <algorithm>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/runtime/scoped_timer.h"
#include "base/scope_exit.h"
#include "bus/wire_reasons.h"
#include "chunkserver/format/block_checksums.h"
#include "chunkserver/monitoring/counters.h"

namespace gfs::chunkserver {

namespace {

constexpr Duration kSettleAgain = 100ms;
constexpr Duration kGatherTime = 50ms;  // for the last write of a sync, which its client has already sent

Result<> same(ChunkHandle handle, const bus::WriteChunk& ask, std::uint64_t offset, std::uint64_t size,
              std::uint32_t digest) {
  if (offset == ask.offset && size == ask.size && digest == ask.digest) return {};
  return fail(Code::invalid_argument, "chunk {}: this request id was used for another write", handle);
}

// The recorded answer to this request, if there is one.
Result<std::optional<bus::WriteChunk::Reply>> recorded(const PrimaryChunk& chunk, const RequestId& id,
                                                       const bus::WriteChunk& ask) {
  auto found = chunk.done.find(id);
  if (found == chunk.done.end()) return std::nullopt;
  const WriteRecord& record = found->second;
  Result<> fits = same(chunk.handle, ask, record.offset, record.size, record.digest);
  if (!fits) return fail(std::move(fits));
  ++counted.replayed_writes;
  return record.reply;
}

Mutation mutation_of(const bus::WriteChunk& ask, RequestId id, const StagedBytes& staged) {
  Mutation mutation;
  mutation.id = id;
  mutation.what = ask.punch ? MutationKind::punch : MutationKind::write;
  mutation.offset = ask.offset;
  mutation.digest = ask.digest;
  mutation.bytes = staged.bytes;
  mutation.checksums = staged.checksums;
  mutation.sync_follows = ask.sync;
  if (ask.punch) mutation.hole_size = ask.size;
  return mutation;
}

// The requests that a batch stands for.
Result<std::vector<bus::WriteChunk>> writes_of(const bus::WriteBatch& batch) {
  if (batch.writes.empty() || batch.writes.size() > bus::WriteBatch::kWritesMax) {
    return fail(Code::invalid_argument, "chunk {}: a batch must have 1 to {} writes, not {}", batch.handle,
                bus::WriteBatch::kWritesMax, batch.writes.size());
  }
  std::vector<bus::WriteChunk> asks;
  std::uint64_t at = 0;
  for (const bus::BatchedWrite& one : batch.writes) {
    if (one.size == 0 || one.size > batch.payload.size() - at) break;
    bus::WriteChunk ask{batch.handle, batch.version, one.offset, one.size, digest_of(one.crcs), batch.floor};
    ask.sync = batch.sync && &one == &batch.writes.back();
    ask.more = !ask.sync;
    ask.crcs = one.crcs;
    ask.payload = batch.payload.slice(at, one.size);
    at += one.size;
    asks.push_back(std::move(ask));
  }
  if (asks.size() == batch.writes.size() && at == batch.payload.size()) return asks;
  return fail(Code::invalid_argument, "chunk {}: the sizes in a batch do not match its payload of {} bytes",
              batch.handle, batch.payload.size());
}

// A write from its arrival until it gets its serial or fails.
class Unordered {
 public:
  Unordered(Executor& executor, PrimaryOrder::Chunk chunk, ClientId client, std::uint64_t offset)
      : executor_(executor), chunk_(std::move(chunk)), place_(chunk_->unordered.emplace(client, offset)) {}
  Unordered(const Unordered&) = delete;
  Unordered& operator=(const Unordered&) = delete;
  ~Unordered() {
    chunk_->unordered.erase(place_);
    if (chunk_->unordered_left.empty()) return;
    // Not from here, because this destructor also runs while the server is being destroyed.
    executor_.post([weak = std::weak_ptr(chunk_)] {
      if (const PrimaryOrder::Chunk chunk = weak.lock()) chunk->unordered_left.tell();
    });
  }

  // Whether this write would leave a gap that another write of its client is about to fill. That write would then be an
  // overwrite, which runs alone, needs syncs, and reaches the disk twice because the journal carries its bytes.
  bool overtakes() const {
    const auto& [client, offset] = *place_;
    return offset > chunk_->end && chunk_->unordered.lower_bound({client, chunk_->end})->second < offset;
  }

 private:
  Executor& executor_;
  const PrimaryOrder::Chunk chunk_;
  const decltype(PrimaryChunk::unordered)::iterator place_;
};

}  // namespace

void WriteService::raise_floor(PrimaryChunk& chunk, ClientId client, std::uint64_t floor) const {
  if (floor == 0 || MUTANT("floor_ignored")) return;
  std::uint64_t& known = chunk.floors[client];
  known = std::max(known, floor);
  if (chunk.floors.size() > PrimaryChunk::kFloorsMax) {
    auto other = chunk.floors.begin();
    if (other->first == client) ++other;
    chunk.floors.erase(other);
  }
}

Result<> WriteService::may_begin(const bus::WriteChunk& ask, const PrimaryChunk& chunk, const RequestId& id) const {
  auto floor = chunk.floors.find(id.client);
  if (floor != chunk.floors.end() && id.sequence < floor->second) {
    ++counted.expired_writes;
    PROBE("a write that its client had given up was refused");
    return fail(Code::expired, "chunk {}: its client has cancelled request {}", ask.handle, id);
  }
  if (chunk.is_open_pack)
    return fail(Code::stale_version, "chunk {}: in this version, it is a pack that only takes new files", ask.handle);
  const bool grows = !ask.punch && ask.offset + ask.size > chunk.end;
  if (chunk.sealed && grows) return fail(Code::sealed, "chunk {}: it is sealed at {} bytes", ask.handle, chunk.end);
  if (chunk.closed > 0 || (chunk.sealing && grows)) {
    return fail(Code::overloaded, "chunk {}: it is being sealed or truncated", ask.handle);
  }
  return order_.room(chunk);
}

Task<bus::WriteChunk::Reply> WriteService::write(bus::WriteChunk ask, bus::Caller caller) {
  const RequestId id = caller.request;
  Result<bus::WriteChunk::Reply> reply = co_await write_once(std::move(ask), std::move(caller)).outcome();
  reservations_.note_ended(id, reply ? Code::ok : reply.error().code);
  co_return std::move(reply);
}

Task<bus::WriteBatch::Reply> WriteService::write_batch(bus::WriteBatch ask, bus::Caller caller) {
  std::vector<Task<bus::WriteChunk::Reply>> writes;
  std::vector<bus::WriteChunk> asks = co_await writes_of(ask);
  for (std::size_t i = 0; i < asks.size(); ++i) {
    caller.request.sequence = ask.writes[i].sequence;
    writes.push_back(write(std::move(asks[i]), caller));
  }
  bus::WriteBatch::Reply reply;
  for (const Result<bus::WriteChunk::Reply>& one : co_await all_of(std::move(writes))) {
    reply.codes.push_back(one ? 0 : static_cast<std::uint16_t>(one.error().code));
    reply.texts.push_back(one ? "" : one.error().message);
    bus::WireReasons why = one ? bus::WireReasons() : bus::pack_reasons(one.error().why);
    reply.why.push_back(std::move(why.texts));
    reply.why_fields.push_back(std::move(why.fields));
    reply.serials.push_back(one ? one->serial : Serial());
    reply.lengths.push_back(one ? one->length : 0);
    reply.synced = one && one->synced;
    if (one && one->load.disk_us >= reply.load.disk_us) reply.load = one->load;
  }
  co_return reply;
}

Task<bus::WriteChunk::Reply> WriteService::write_once(bus::WriteChunk ask, bus::Caller caller) {
  const RequestId id = caller.request;
  if (id.client.nil()) co_await fail(Code::invalid_argument, "chunk {}: a write without a request id", ask.handle);
  const std::uint64_t chunk_size = order_.settings().chunk_size;
  if (ask.size == 0 || ask.size > (ask.punch ? chunk_size : kFragmentMax) || ask.offset > chunk_size - ask.size) {
    co_await fail(Code::invalid_argument, "chunk {}: a write of {} bytes at {}", ask.handle, ask.size, ask.offset);
  }
  PrimaryOrder::Chunk chunk = co_await order_.primary_of(ask.handle, ask.version);
  DelayedChunks::Request request(order_.delays(), ask.handle, id);
  raise_floor(*chunk, id.client, ask.floor);
  std::optional<bus::WriteChunk::Reply> before = co_await recorded(*chunk, id, ask);
  if (before) co_return *before;
  if (!chunk->pending_ids.contains(id)) {
    co_await may_begin(ask, *chunk, id);
    Executor& executor = endpoint_.executor();
    const Instant until = std::min(executor.now() + order_.settings().data_wait, caller.deadline);
    const Unordered unordered(executor, chunk, id.client, ask.offset);
    StagedBytes staged = co_await bytes_of(ask, id, until);
    if (ask.more || ask.sync) co_await gather(chunk, ask.more);
    const Instant overtakes_at = executor.now() + order_.settings().data_wait;
    while (unordered.overtakes() && executor.now() < overtakes_at) {
      PROBE("a write waited for an earlier part");
      co_await chunk->unordered_left.wait();
    }
    co_await order_.readable_around(chunk, ask.offset, ask.size);
    co_await order_.check_current(chunk);
    co_await order_.retry_refused(chunk);
    // Time has passed: check everything again.
    chunk = co_await order_.primary_of(ask.handle, ask.version);
    before = co_await recorded(*chunk, id, ask);
    if (before) co_return *before;
    if (!chunk->pending_ids.contains(id)) {
      co_await may_begin(ask, *chunk, id);
      Result<> fits = ask.punch ? Result<>() : disks_.room_for(ask.handle, ask.size);
      if (!fits) co_await order_.give_way(chunk, std::move(fits).error());
      Mutation mutation = mutation_of(ask, id, staged);
      const Delivery delivery = ask.payload.empty() && !ask.punch ? Delivery::pushed : Delivery::attached;
      Result<std::shared_ptr<OrderedWrite>> ordered =
          order_.order(chunk, std::move(mutation), std::move(staged.checksums), delivery);
      (co_await std::move(ordered))->unnamed = ask.unnamed;
    }
  }
  std::shared_ptr<OrderedWrite> write = chunk->pending.at(chunk->pending_ids.at(id));
  co_await same(ask.handle, ask, write->mutation.offset, write->mutation.size(), write->mutation.digest);
  co_await order_.done(chunk, write);
  request.succeeded(write->at_disk);
  const bool synced = co_await order_.synced_with_order(chunk, write);
  co_return bus::WriteChunk::Reply{write->mutation.serial, write->length, synced, true,
                                   pushes_.load(write->at_disk, chunk->others)};
}

Task<StagedBytes> WriteService::bytes_of(const bus::WriteChunk& ask, RequestId id, Instant until) {
  StagedBytes staged;
  if (ask.punch) co_return staged;
  if (ask.payload.empty()) {
    staged = co_await pushes_.receive(id, ask.handle, ask.offset, ask.size, until);
  } else {
    co_await verify_wire(ask.offset, ask.payload, ask.crcs);
    staged.bytes = ask.payload;
    staged.checksums = ask.crcs;
  }
  if (staged.bytes.size() != ask.size || digest_of(staged.checksums) != ask.digest) {
    co_await fail(Code::invalid_argument, "chunk {}: the bytes pushed under request {} are not those of the write",
                  ask.handle, id);
  }
  co_return staged;
}

// The last write waits too, so that all continue in one turn of the loop, in the order of their arrival.
Task<> WriteService::gather(PrimaryOrder::Chunk chunk, bool more) {
  if (!more && chunk->gathered.empty()) co_return;
  Executor& executor = endpoint_.executor();
  Future<void> complete = chunk->gathered.wait();
  const ScopedTimer timer(executor, executor.now() + (more ? kGatherTime : Duration::zero()),
                          [weak = std::weak_ptr(chunk)] {
                            if (const PrimaryOrder::Chunk alive = weak.lock()) alive->gathered.tell();
                          });
  co_await std::move(complete);
}

Task<bus::SyncChunk::Reply> WriteService::sync(bus::SyncChunk ask, bus::Caller caller) {
  PrimaryOrder::Chunk chunk = co_await order_.primary_of(ask.handle, ask.version);
  DelayedChunks::Request request(order_.delays(), ask.handle);
  const Duration timeout = caller.deadline - endpoint_.executor().now();
  co_await order_.check_current(chunk);
  const Serial through = chunk->last;
  const std::uint64_t end = chunk->end;  // later mutations may be synced here, but not on every member
  // First complete what is in flight. If a mutation cannot be completed, the sync fails.
  co_await order_.settled(chunk);
  std::vector<Task<>> syncs;
  for (const bus::Member& other : chunk->others) {
    bus::SyncReplica there{ask.handle, ask.version, through};
    syncs.push_back(sync_there(other, std::move(there), timeout));
  }
  Task<std::vector<Result<>>> all = all_of(std::move(syncs));
  TaskGroup group;
  Promise<std::vector<Result<>>> promise;
  Future<std::vector<Result<>>> others = promise.future();
  group.spawn(std::move(all), [&promise](Result<std::vector<Result<>>> results) { promise.set(std::move(results)); });
  Result<std::uint64_t> here = co_await disks_.store_of(ask.handle).syncs().sync(ask.handle).outcome();
  std::vector<Result<>> there = co_await std::move(others);
  bus::SyncChunk::Reply reply;
  reply.length = std::min(end, co_await std::move(here));
  for (std::size_t i = 0; i < there.size(); ++i) {
    if (there[i]) continue;
    const std::string name = order_.name_of(*chunk, i);
    Error error{Code::replica_failed,
                fmt::format("chunk {} version {}: a member could not sync: {}: {}", ask.handle, ask.version, name,
                            there[i].error().text()),
                {{name, there[i].error().text()}}};
    co_await fail(std::move(error));
  }
  request.succeeded();
  // Only a writer reports its changes to the master after a sync.
  if (caller.role != bus::kMaster) order_.note_synced(*chunk, through);
  co_return reply;
}

// This is not a record append, because a chunk with records can only be read while its committed length is known. A
// pack is read only where a file has a part, and must stay readable from a single replica.
Task<bus::AddToPack::Reply> WriteService::add_to_pack(bus::AddToPack ask, bus::Caller caller) {
  const std::uint64_t size = ask.payload.size();
  if (size == 0 || size > kFragmentMax)
    co_await fail(Code::invalid_argument, "chunk {}: {} bytes cannot be added to a pack", ask.handle, size);
  co_await verify_wire(0, ask.payload, ask.crcs);
  PrimaryOrder::Chunk chunk = co_await order_.primary_of(ask.handle, ask.version);
  DelayedChunks::Request request(order_.delays(), ask.handle);
  const Duration timeout = caller.deadline - endpoint_.executor().now();
  co_await order_.readable_around(chunk, chunk->end, size);
  co_await order_.check_current(chunk);
  co_await order_.retry_refused(chunk);
  // Nothing is awaited from here to order().
  chunk = co_await order_.primary_of(ask.handle, ask.version);
  if (chunk->sealed || chunk->sealing || chunk->closed > 0 || chunk->end + size > order_.settings().chunk_size)
    co_await fail(Code::sealed, "chunk {}: {} more bytes do not fit after {}", ask.handle, size, chunk->end);
  co_await order_.room(*chunk);
  co_await disks_.room_for(ask.handle, size);
  chunk->is_open_pack = true;
  const bool overlaps = MUTANT("pack_ignores_pending") && !chunk->pending.empty();
  const std::uint64_t offset = overlaps ? chunk->pending.begin()->second->before : chunk->end;
  Mutation mutation;
  mutation.offset = offset;
  mutation.bytes = std::move(ask.payload);
  std::vector<std::uint32_t> wire = wire_checksums(offset, mutation.bytes);
  mutation.checksums = wire;
  mutation.digest = digest_of(wire);
  mutation.sync_follows = chunk->pending.empty();
  const std::shared_ptr<OrderedWrite> write =
      co_await order_.order(chunk, std::move(mutation), std::move(wire), Delivery::attached);
  co_await order_.done(chunk, write);
  request.succeeded(write->at_disk);
  if (!co_await order_.synced_with_order(chunk, write)) {
    const bus::SyncChunk all{ask.handle, chunk->version};
    caller.deadline = endpoint_.executor().now() + timeout;  // the write was progress
    (void)co_await sync(all, std::move(caller));
  }
  co_return bus::AddToPack::Reply{offset};
}

Task<> WriteService::sync_there(bus::Member member, bus::SyncReplica ask, Duration timeout) {
  bus::CallOptions options;
  options.deadline = std::max<Duration>(timeout, 1ms) * 9 / 10;
  options.receiver = member.server;
  (void)co_await endpoint_.call(bus::Peer::at(member.control), std::move(ask), options);
}

Task<bus::Done> WriteService::truncate(bus::TruncateChunk ask, bus::Caller) {
  if (ask.length > order_.settings().chunk_size)
    co_await fail(Code::invalid_argument, "chunk {}: truncation to {} bytes", ask.handle, ask.length);
  PrimaryOrder::Chunk chunk = co_await order_.primary_of(ask.handle, ask.version);
  co_await order_.check_current(chunk);
  if (chunk->closed > 0) co_await fail(Code::overloaded, "chunk {}: it is being sealed or truncated", ask.handle);
  const auto late = [&] { return ask.number != 0 && ask.number <= chunk->last_cut; };
  if (late() && ask.length >= chunk->end) co_return bus::Done{};
  if (late()) {
    co_await fail(Code::conflict, "chunk {}: order {} to truncate came after order {}", ask.handle, ask.number,
                  chunk->last_cut);
  }
  if (ask.length < chunk->end) co_await order_.unfrozen(*chunk);
  ++chunk->closed;
  const ScopeExit reopen([chunk] { --chunk->closed; });
  co_await order_.settled(chunk);
  const bool only_stamps = ask.length == order_.settings().chunk_size && ask.ctime_ns > 0;
  if (ask.length >= chunk->end && !only_stamps) {
    chunk->last_cut = ask.number;
    co_return bus::Done{};
  }
  Mutation mutation;
  mutation.what = MutationKind::truncate;
  mutation.offset = std::min(ask.length, chunk->end);
  mutation.time_ms = std::max<std::int64_t>(ask.ctime_ns, 0);
  Result<std::shared_ptr<OrderedWrite>> ordered = order_.order(chunk, std::move(mutation), {});
  if (ordered && !only_stamps) chunk->last_cut = ask.number;
  std::shared_ptr<OrderedWrite> write = co_await std::move(ordered);
  co_await order_.done(chunk, write);
  co_return bus::Done{};
}

// The master counts the new length as synced, even if another request has written those bytes.
Task<bus::Done> WriteService::extend(bus::ExtendChunk ask, bus::Caller caller) {
  if (ask.length == 0 || ask.length > order_.settings().chunk_size)
    co_await fail(Code::invalid_argument, "chunk {}: extension to {} bytes", ask.handle, ask.length);
  const PrimaryOrder::Chunk chunk = co_await order_.primary_of(ask.handle, ask.version);
  if (chunk->sealed || (MUTANT("extension_not_synced") && ask.length <= chunk->end)) co_return bus::Done{};
  co_await pad(chunk, ask);
  const bus::SyncChunk all{ask.handle, chunk->version};
  (void)co_await sync(all, std::move(caller));
  co_return bus::Done{};
}

// A write of one zero byte at the new end fills the gap before it with zeros.
Task<> WriteService::pad(PrimaryOrder::Chunk chunk, bus::ExtendChunk ask) {
  const auto needless = [&] { return ask.length <= chunk->end || chunk->sealed || ask.number < chunk->last_cut; };
  if (needless()) co_return;
  co_await order_.readable_around(chunk, ask.length - 1, 1);
  co_await order_.check_current(chunk);
  co_await order_.retry_refused(chunk);
  chunk = co_await order_.primary_of(ask.handle, ask.version);
  if (needless()) co_return;
  if (chunk->closed > 0 || chunk->sealing)
    co_await fail(Code::overloaded, "chunk {}: it is being sealed or truncated", ask.handle);
  co_await order_.room(*chunk);
  Mutation mutation;
  mutation.offset = ask.length - 1;
  mutation.bytes = Bytes::of(std::string(1, '\0'));
  std::vector<std::uint32_t> wire = wire_checksums(mutation.offset, mutation.bytes);
  mutation.checksums = wire;
  mutation.digest = digest_of(wire);
  const std::shared_ptr<OrderedWrite> write =
      co_await order_.order(chunk, std::move(mutation), std::move(wire), Delivery::attached);
  co_await order_.done(chunk, write);
}

Task<bus::Done> WriteService::release(bus::ReleaseChunk ask, bus::Caller) {
  const Version leads = order_.leads(ask.handle);
  if (ask.settle && leads.value > 0 && leads <= ask.version) {
    const Instant until = endpoint_.executor().now() + order_.settings().freeze_time;
    Result<> settled = co_await order_.freeze(ask.handle, leads).outcome();
    // One member may refuse at once while another one is still applying mutations. Give that one time, too.
    while (!settled && order_.active(ask.handle, leads) && endpoint_.executor().now() < until) {
      co_await endpoint_.executor().sleep(kSettleAgain);
      settled = co_await order_.freeze(ask.handle, leads).outcome();
    }
    if (!settled) log::warn("ended_unsettled", {{"chunk", ask.handle}, {"why", settled.error().text()}});
  }
  order_.release(ask.handle, ask.version);
  co_return bus::Done{};
}

}  // namespace gfs::chunkserver
