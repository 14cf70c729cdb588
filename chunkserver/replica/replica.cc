#include "chunkserver/replica/replica.h"

#include <algorithm>

#include "base/encoding/crc32c.h"
#include "base/mutant.h"
#include "base/runtime/scoped_timer.h"
#include "base/runtime/task_group.h"
#include "chunkserver/monitoring/counters.h"
#include "chunkserver/replica/reconcile.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kBatchMax = 64;  // orders
constexpr Duration kLookAgain = 10ms;
constexpr Duration kRegisteredWithin = 2s;  // the disk of a primary's own replica

}  // namespace

Replica::Replica(Executor& executor, DiskSet& disks, Staging& staging, BackgroundPace& pace, ReplicaSettings settings)
    : executor_(executor),
      disks_(disks),
      staging_(staging),
      pace_(pace),
      settings_(settings),
      marks_(settings.marks_max) {}

Task<> Replica::compared(ChunkHandle handle, Instant until) {
  while (!disks_.compared(handle)) {
    if (executor_.now() >= until)
      co_await fail(Code::overloaded, "chunk {}: this server has started, and no master has registered it yet", handle);
    co_await executor_.sleep(kLookAgain);
  }
}

Task<bus::PrepareVersion::Reply> Replica::prepare_version(bus::PrepareVersion ask, bus::Caller caller) {
  if (ask.handle.value == 0 || ask.version.value == 0 || ask.primary.nil()) {
    co_await fail(Code::invalid_argument, "preparation of chunk {} version {}: a field is missing", ask.handle,
                  ask.version);
  }
  if (!disks_.compared(ask.handle))
    co_await compared(ask.handle, executor_.now() + (caller.deadline - executor_.now()) / 2);
  if (MUTANT("no_fence")) {
    bus::PrepareVersion::Reply reply;
    Result<bus::ReplicaState> state = co_await disks_.store_of(ask.handle).reads().state(ask.handle).outcome();
    reply.held = state.has_value();
    if (state) reply.state = *state;
    co_return reply;
  }
  co_return co_await prepare(ask.handle, ask.version, ask.primary);
}

Task<bus::PrepareVersion::Reply> Replica::prepare(ChunkHandle handle, Version version, ServerId primary) {
  co_await compared(handle, executor_.now() + kRegisteredWithin);
  co_await disks_.promise(handle, version, primary);
  if (on_fenced) on_fenced(handle, version);  // also for a repeat: the first call may have been cancelled before this
  bus::PrepareVersion::Reply reply;
  std::optional<ChunkInfo> held = disks_.find(handle);
  if (held && held->version.value != 0) {
    Result<bus::ReplicaState> state = co_await disks_.store_of(handle).reads().state(handle).outcome();
    if (!state && state.error().code != Code::corrupt) co_await fail(std::move(state));
    reply.held = state.has_value();  // without its metadata the replica is useless as a base
    if (state) reply.state = *state;
  }
  if (reply.state.suspect) reply.journal_damaged = co_await disks_.store_of(handle).repairs().may_lack_synced_bytes();
  if (reply.journal_damaged)
    reply.unverified_length = co_await disks_.store_of(handle).copies().unverified_length(handle);
  co_return reply;
}

Task<bus::AdoptVersion::Reply> Replica::adopt_version(bus::AdoptVersion ask, bus::Caller) {
  if (ask.handle.value == 0 || ask.version.value == 0 || ask.primary.nil()) {
    co_await fail(Code::invalid_argument, "adoption of chunk {} version {}: a field is missing", ask.handle,
                  ask.version);
  }
  bus::AdoptVersion::Reply reply;
  reply.length = co_await adopt(std::move(ask));
  co_return reply;
}

Task<std::uint64_t> Replica::adopt(bus::AdoptVersion ask) {
  if (on_peers) on_peers(ask.peers);
  const ChunkHandle handle = ask.handle;
  const Version version = ask.version;
  std::optional<ChunkInfo> before = disks_.find(handle);
  if (before && before->version == version) {
    if (before->primary != ask.primary) {
      co_await fail(Code::conflict, "chunk {} version {}: held here from primary {}, not {}", handle, version,
                    before->primary, ask.primary);
    }
    if (!marks_.began_at(handle, version)) marks_.began(handle, version, before->length, std::move(ask.address));
    co_return before->length;  // a repeat
  }
  if (!ask.virgin && before && before->version < version) {
    bus::ReplicaState state = co_await disks_.store_of(handle).reads().state(handle);
    const bool equal = same_content(state, ask.base) && !state.suspect && (!state.damaged || ask.base.damaged);
    if (!equal && !MUTANT("skip_reconcile")) {
      co_await fail(Code::conflict, "chunk {} version {}: the replica here differs from the base", handle, version);
    }
  }
  co_await disks_.adopt(handle, version, ask.primary, ask.virgin);
  if (on_fenced) on_fenced(handle, version);
  std::optional<ChunkInfo> held = disks_.find(handle);
  if (!held || held->version != version) {
    co_await fail(Code::stale_version, "chunk {} version {}: a newer one came meanwhile", handle, version);
  }
  marks_.began(handle, version, held->length, std::move(ask.address));
  co_return held->length;
}

Result<ChunkInfo> Replica::current(ChunkHandle handle, Version version) const {
  std::optional<ChunkInfo> held = disks_.find(handle);
  if (!held) return fail(Code::not_found, "chunk {}: not held here", handle);
  if (held->version != version || held->fence > version) {
    return fail(Code::stale_version, "chunk {} version {}: version {} is held here, {} promised", handle, version,
                held->version, held->fence);
  }
  return *held;
}

Task<bus::ApplyWrite::Reply> Replica::apply_write(bus::ApplyWrite ask, bus::Caller caller) {
  if (!disks_.compared(ask.handle))
    co_await compared(ask.handle, executor_.now() + (caller.deadline - executor_.now()) / 2);
  ChunkInfo held = co_await current(ask.handle, ask.version);
  if (held.primary != ask.primary) {
    co_await fail(Code::not_primary, "chunk {} version {}: its primary is {}, not {}", ask.handle, ask.version,
                  held.primary, ask.primary);
  }
  if (held.suspect) co_await fail(Code::suspect, "chunk {}: bytes may have been lost here in a power cut", ask.handle);
  marks_.committed(ask.handle, ask.version, ask.committed);
  bus::ApplyWrite::Reply reply;
  reply.serial = ask.serial;
  const bool in_order = !MUTANT("apply_without_serial_check");
  if (in_order && orders_of(held).order.turn_of(ask.serial) == WriteOrder::Turn::repeat) {
    reply.length = held.length;
    co_return reply;
  }
  Mutation mutation;
  mutation.handle = ask.handle;
  mutation.version = ask.version;
  mutation.serial = ask.serial;
  mutation.id = ask.id;
  mutation.what = ask.what;
  mutation.offset = ask.offset;
  mutation.digest = ask.digest;
  mutation.count = ask.count;
  mutation.index = ask.index;
  mutation.time_ms = MUTANT("expire_by_own_clock") ? executor_.wall_now() : ask.time_ms;
  mutation.in_order = in_order;
  mutation.sync_follows = ask.sync;
  const Instant begun = executor_.now();
  const Duration left = caller.deadline - begun;
  // A repeat joins the mutation that is being applied, and needs no bytes.
  if (!in_order || orders_of(held).order.turn_of(ask.serial) != WriteOrder::Turn::under_way)
    co_await gather(&mutation, &ask, executor_.now() + std::min(settings_.data_wait, left * 3 / 4));
  // Answered in time, the primary knows which order is missing here, and does not take this server for dead.
  const Instant until = executor_.now() + std::min(settings_.order_wait, (caller.deadline - executor_.now()) * 3 / 4);
  if (in_order) co_await wait_for_turn(ask.handle, ask.version, ask.serial, until);
  const Instant gathered = executor_.now();
  reply.length = co_await apply(std::move(mutation), until, StagedFor::secondary);
  // If this does not sync, a SyncReplica follows, which has more time and reports a failure.
  if (ask.sync) reply.synced = co_await disks_.store_of(ask.handle).syncs().sync_if_quick(ask.handle);
  reply.push_us = to_us(gathered - begun);
  reply.disk_us = to_us(executor_.now() - gathered);
  co_return reply;
}

// All at once: each one waits for its serial's turn, in whatever order they are.
Task<bus::ApplyBatch::Reply> Replica::apply_batch(bus::ApplyBatch ask, bus::Caller caller) {
  if (ask.orders.size() > kBatchMax || ask.sizes.size() != ask.orders.size()) {
    co_await fail(Code::invalid_argument, "a batch of {} orders with {} sizes", ask.orders.size(), ask.sizes.size());
  }
  // One that waits in vain must not keep the answers of the others from the primary.
  caller.deadline = executor_.now() + (caller.deadline - executor_.now()) / 2;
  std::vector<Task<bus::ApplyWrite::Reply>> applying;
  std::uint64_t at = 0;
  for (std::size_t i = 0; i < ask.orders.size(); ++i) {
    if (ask.sizes[i] > ask.payload.size() - at)
      co_await fail(Code::invalid_argument, "a batch whose orders have more bytes than the message");
    ask.orders[i].payload = ask.payload.slice(at, ask.sizes[i]);
    at += ask.sizes[i];
    applying.push_back(apply_write(std::move(ask.orders[i]), caller));
  }
  std::vector<Result<bus::ApplyWrite::Reply>> applied = co_await all_of(std::move(applying));
  bus::ApplyBatch::Reply reply;
  for (Result<bus::ApplyWrite::Reply>& one : applied) {
    if (one && one->synced) reply.synced |= std::uint64_t{1} << reply.lengths.size();
    if (one) reply.push_us = std::max(reply.push_us, one->push_us);
    if (one) reply.disk_us = std::max(reply.disk_us, one->disk_us);
    reply.lengths.push_back(one ? one->length : 0);
    reply.codes.push_back(one ? 0 : static_cast<std::uint16_t>(one.error().code));
    reply.texts.push_back(one ? "" : one.error().message);
  }
  co_return reply;
}

// Takes the bytes that came with the order, or the staged ones, and compares them with the order. Both pointers are
// valid until this task ends, because the caller awaits it.
Task<> Replica::gather(Mutation* mutation, const bus::ApplyWrite* ask, Instant until) {
  if (ask->what == bus::MutationKind::seal || ask->what == bus::MutationKind::truncate) co_return;
  if (ask->what == bus::MutationKind::punch) {
    mutation->hole_size = ask->size;
    co_return;
  }
  if (ask->what == bus::MutationKind::import_records) {
    if (ask->payload.size() != ask->size || crc32c(ask->payload.span()) != ask->digest) {
      co_await fail(Code::missing_data, "request {}: the records do not match the order", ask->id);
    }
    mutation->bytes = ask->payload;
    co_return;
  }
  const bool append = ask->what == bus::MutationKind::append;
  std::vector<std::uint32_t> crcs;
  if (!ask->payload.empty()) {
    co_await verify_wire(append ? 0 : ask->offset, ask->payload, ask->crcs);
    mutation->bytes = ask->payload;
    crcs = ask->crcs;
  } else {
    staging_.expect(ask->id);
    StagedBytes staged =
        co_await staged_bytes(staging_, ask->id, ask->handle, append ? 0 : ask->offset, ask->size, until);
    mutation->bytes = std::move(staged.bytes);
    crcs = std::move(staged.checksums);
  }
  if (mutation->bytes.size() != ask->size || digest_of(crcs) != ask->digest) {
    co_await fail(Code::missing_data, "request {}: the bytes do not match the order", ask->id);
  }
  mutation->checksums = append ? placed_checksums(ask->offset, mutation->bytes, crcs) : std::move(crcs);
}

Task<bus::SyncReplica::Reply> Replica::sync_replica(bus::SyncReplica ask, bus::Caller) {
  ChunkInfo held = co_await current(ask.handle, ask.version);
  if (held.serial < ask.serial) {
    co_await fail(Code::out_of_order, "chunk {} version {}: serial {} is expected, {} was to be synced", ask.handle,
                  ask.version, held.serial.next(), ask.serial);
  }
  if (held.suspect) co_await fail(Code::suspect, "chunk {}: bytes may have been lost here in a power cut", ask.handle);
  marks_.committed(ask.handle, ask.version, ask.serial);  // the primary syncs only committed mutations
  bus::SyncReplica::Reply reply;
  reply.length = co_await disks_.store_of(ask.handle).syncs().sync(ask.handle);
  co_return reply;
}

Task<bus::Done> Replica::committed(bus::Committed ask, bus::Caller) {
  marks_.committed(ask.handle, ask.version, ask.serial);
  co_return bus::Done{};
}

Replica::Orders& Replica::orders_of(const ChunkInfo& held) {
  Orders& orders = orders_[held.handle];
  if (orders.order.version() != held.version) {
    std::vector<std::shared_ptr<Waiter>> waiting = std::move(orders.waiting);
    orders.waiting.clear();
    orders.order = WriteOrder(held.version, held.serial);
    for (std::shared_ptr<Waiter>& waiter : waiting) waiter->woken.set({});
  }
  return orders;
}

Task<std::uint64_t> Replica::apply(Mutation mutation, Instant until, StagedFor staged_for) {
  pace_.note_client(executor_.now());
  if (!mutation.in_order) {
    const Mutation named = mutation;
    const std::uint64_t reached = co_await disks_.write(std::move(mutation));
    if (on_applied) on_applied(named.handle, named.version, named.serial, named.id);
    co_return reached;
  }
  co_await wait_for_turn(mutation.handle, mutation.version, mutation.serial, until);
  std::optional<ChunkInfo> held = disks_.find(mutation.handle);
  if (!held || held->version != mutation.version || held->fence > mutation.version) {
    co_await fail(Code::stale_version, "chunk {} version {}: it is no longer held", mutation.handle, mutation.version);
  }
  Orders& orders = orders_of(*held);
  const Serial serial = mutation.serial;
  const ChunkHandle handle = mutation.handle;
  const Version version = mutation.version;
  if (orders.order.turn_of(serial) == WriteOrder::Turn::repeat) co_return held->length;
  const bool first = orders.order.turn_of(serial) == WriteOrder::Turn::now;
  Future<std::uint64_t> length = orders.under_way[{version, serial}].wait();
  if (first) {
    orders.order.start(serial);
    std::vector<std::shared_ptr<Waiter>> woken = take_woken(orders);
    const RequestId id = mutation.id;
    if (staged_for == StagedFor::secondary) staging_.pin(id);
    const std::size_t size = mutation.bytes.size();
    tasks_.spawn(trace::within(trace::Span::child("store.write"), disks_.write(std::move(mutation))),
                 [this, handle, version, serial, id, staged_for, size](Result<std::uint64_t> done) {
                   if (done)
                     (staged_for == StagedFor::primary ? counted.primary_bytes : counted.secondary_bytes) += size;
                   finished(handle, version, serial, id, staged_for, std::move(done));
                 });
    for (std::shared_ptr<Waiter>& waiter : woken) waiter->woken.set({});
  }
  co_return co_await std::move(length);
}

Task<> Replica::wait_for_turn(ChunkHandle handle, Version version, Serial serial, Instant until) {
  while (true) {
    std::optional<ChunkInfo> held = disks_.find(handle);
    if (!held || held->version != version || held->fence > version) {
      co_await fail(Code::stale_version, "chunk {} version {}: another version is held here", handle, version);
    }
    Orders& orders = orders_of(*held);
    if (orders.order.turn_of(serial) != WriteOrder::Turn::later) co_return;
    std::erase_if(orders.waiting, [](const std::shared_ptr<Waiter>& waiter) { return waiter.use_count() == 1; });
    if (executor_.now() >= until || orders.waiting.size() >= settings_.waiting_max) {
      co_await fail(Code::out_of_order, "chunk {} version {}: serial {} came, {} is expected", handle, version, serial,
                    orders.order.expected());
    }
    auto waiter = std::make_shared<Waiter>();
    waiter->serial = serial;
    Future<void> woken = waiter->woken.future();
    orders.waiting.push_back(waiter);
    const ScopedTimer timer(executor_, until, [waiter_of = std::weak_ptr<Waiter>(waiter)] {
      if (auto late = waiter_of.lock()) late->woken.set({});
    });
    co_await std::move(woken);
  }
}

std::vector<std::shared_ptr<Replica::Waiter>> Replica::take_woken(Orders& orders) {
  std::vector<std::shared_ptr<Waiter>> woken;
  const Serial next = orders.order.expected();
  std::erase_if(orders.waiting, [&woken, next](std::shared_ptr<Waiter>& waiter) {
    if (waiter->serial > next) return false;
    woken.push_back(std::move(waiter));
    return true;
  });
  return woken;
}

// The table must be up to date before any waiter runs.
void Replica::finished(ChunkHandle handle, Version version, Serial serial, RequestId id, StagedFor staged_for,
                       Result<std::uint64_t> length) {
  if (length) marks_.applied(handle, version, serial, *length);
  if (length && on_applied) on_applied(handle, version, serial, id);
  if (staged_for == StagedFor::secondary) {
    if (length) {
      staging_.release(id);
    } else {
      staging_.unpin(id);
    }
  }
  auto place = orders_.find(handle);
  if (place == orders_.end()) return;
  Orders& orders = place->second;
  WaitList<std::uint64_t> waiters;
  std::vector<std::shared_ptr<Waiter>> woken;
  auto found = orders.under_way.find({version, serial});
  if (found != orders.under_way.end()) {
    waiters = std::move(found->second);
    orders.under_way.erase(found);
  }
  if (orders.order.version() == version) {
    if (length) {
      orders.order.applied(serial);
    } else {
      orders.order.failed(serial);
    }
    woken = take_woken(orders);
  }
  if (orders.under_way.empty() && orders.waiting.empty()) orders_.erase(place);
  waiters.tell(std::move(length));
  for (std::shared_ptr<Waiter>& waiter : woken) waiter->woken.set({});
}

}  // namespace gfs::chunkserver
