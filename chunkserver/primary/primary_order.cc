// PrimaryOrder: the order of mutations. Which chunks this server is primary of: primary_tenure.cc.
#include "chunkserver/primary/primary_order.h"

#include <algorithm>
#include <span>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "chunkserver/format/block_checksums.h"
#include "chunkserver/monitoring/counters.h"

namespace gfs::chunkserver {

namespace {

constexpr int kPushTries = 100;
constexpr Duration kLatePause = 20ms;
constexpr std::uint64_t kResentBlindlyMax = 16 << 10;
constexpr std::uint64_t kStagedAloneMax = 4 << 20;

std::shared_ptr<OrderedWrite> first_unconfirmed(const PrimaryChunk& chunk, std::size_t member) {
  const auto first =
      std::ranges::find_if(chunk.pending, [member](const auto& one) { return !one.second->members[member].confirmed; });
  return first == chunk.pending.end() ? nullptr : first->second;
}

// Errors that a member reports about itself. The master need not weigh one server's word against another's.
bool reports_itself(Code code) {
  switch (code) {
    case Code::no_space:
    case Code::read_only:
    case Code::io_error:
    case Code::corrupt:
    case Code::suspect:
    case Code::not_found:
    case Code::out_of_order:
    case Code::shutting_down:
      return true;
    default:
      return false;
  }
}

}  // namespace

PrimaryOrder::PrimaryOrder(bus::Endpoint& endpoint, DiskSet& disks, Staging& staging, PushService& pushes,
                           Replica& replica, Session& session, MasterLink& master, ServerId self,
                           WriteSettings settings)
    : endpoint_(endpoint),
      disks_(disks),
      staging_(staging),
      pushes_(pushes),
      replica_(replica),
      session_(session),
      master_(master),
      self_(self),
      settings_(std::move(settings)),
      turn_(endpoint.executor().now()),
      batcher_(endpoint, settings_.try_time) {
  watch_stalls();
}

PrimaryOrder::~PrimaryOrder() {
  endpoint_.executor().cancel(watch_);
  for (auto& [handle, chunk] : chunks_) chunk->tasks.cancel();
}

// In the order of serials. Some may be running again.
std::vector<std::shared_ptr<OrderedWrite>> PrimaryOrder::refused_writes(const PrimaryChunk& chunk) {
  std::vector<std::shared_ptr<OrderedWrite>> out;
  for (const auto& [serial, pending] : chunk.pending) {
    if (pending->refused) out.push_back(pending);
  }
  return out;
}

Task<> PrimaryOrder::retry_refused(Chunk chunk) {
  const std::vector<std::shared_ptr<OrderedWrite>> refused = refused_writes(*chunk);
  if (refused.empty()) co_return;
  Future<void> through = refused.back()->waiters.wait();
  for (const std::shared_ptr<OrderedWrite>& pending : refused) drive(chunk, pending);
  co_await std::move(through);
}

Result<> PrimaryOrder::room(const PrimaryChunk& chunk) const {
  Result<> open = unfrozen(chunk);
  if (!open) return open;
  if (chunk.pending.size() < settings_.pending_max) return {};
  return fail(Code::overloaded, "chunk {}: {} mutations are in progress", chunk.handle, chunk.pending.size());
}

Result<std::shared_ptr<OrderedWrite>> PrimaryOrder::order(Chunk chunk, Mutation mutation,
                                                          std::vector<std::uint32_t> wire, Delivery delivery) {
  Result<> open = unfrozen(*chunk);
  if (!open) return fail(std::move(open));
  auto write = std::make_shared<OrderedWrite>();
  chunk->last = chunk->last.next();
  ++chunk->changes;
  mutation.serial = chunk->last;
  mutation.handle = chunk->handle;
  mutation.version = chunk->version;
  write->before = chunk->end;
  forget_idle();
  const bool named = !mutation.id.client.nil();
  if (named) staging_.pin(mutation.id);
  if (mutation.what == MutationKind::seal) chunk->sealing = true;
  if (mutation.what == MutationKind::truncate) {
    chunk->end = std::min(chunk->end, mutation.offset);
  } else if (!mutation.bytes.empty() && mutation.what != MutationKind::import_records) {
    chunk->end = std::max(chunk->end, mutation.offset + mutation.bytes.size());
  }
  write->mutation = std::move(mutation);
  write->wire = std::move(wire);
  write->delivery = delivery;
  write->since = endpoint_.executor().now();
  write->members.resize(chunk->others.size() + 1);
  if (named) chunk->pending_ids[write->mutation.id] = write->mutation.serial;
  if (write->mutation.what == MutationKind::append) {
    PrimaryChunk::Appending& client = chunk->appending[write->mutation.id.client];
    ++client.pending;
    client.last = write->mutation.id.sequence + write->mutation.count - 1;
  }
  chunk->pending[write->mutation.serial] = write;
  drive(chunk, write);
  chunk->arrivals.tell();
  return write;
}

Task<> PrimaryOrder::done(Chunk chunk, std::shared_ptr<OrderedWrite> write) {
  if (write->answered || write->everywhere()) {
    if (!needs_check(*chunk)) co_return;
    co_await check_current(chunk);
    co_return;
  }
  if (chunk->ended) {
    co_await fail(Code::replica_failed, "chunk {} version {}: the version ended", chunk->handle, chunk->version);
  }
  Future<void> through = write->waiters.wait();
  // Earlier mutations first: a member applies serials in order.
  std::vector<std::shared_ptr<OrderedWrite>> stuck;
  for (const auto& [number, pending] : chunk->pending) {
    if (number <= write->mutation.serial && pending->stuck()) stuck.push_back(pending);
  }
  for (const std::shared_ptr<OrderedWrite>& pending : stuck) drive(chunk, pending);
  co_await std::move(through);
}

Task<bool> PrimaryOrder::synced_with_order(Chunk chunk, std::shared_ptr<OrderedWrite> write) {
  const auto others = std::span(write->members).first(chunk->others.size());
  if (!write->synced_here || !std::ranges::all_of(others, &OrderedWrite::Confirmation::synced)) co_return false;
  Future<bool> here = std::move(*write->synced_here);
  write->synced_here.reset();
  if (!co_await std::move(here)) co_return false;
  note_synced(*chunk, write->mutation.serial);
  co_return true;
}

Task<> PrimaryOrder::settled(Chunk chunk) {
  const Serial through = chunk->last;
  while (!chunk->ended && chunk->committed < through) {
    const std::shared_ptr<OrderedWrite> first = chunk->pending.begin()->second;
    if (first->mutation.serial > through) break;
    if (first->stuck()) {
      co_await retry_refused(chunk);
      continue;
    }
    co_await chunk->progress.wait();
  }
  if (chunk->ended) {
    co_await fail(Code::stale_version, "chunk {} version {}: the version ended", chunk->handle, chunk->version);
  }
}

void PrimaryOrder::drive(Chunk chunk, std::shared_ptr<OrderedWrite> write) {
  for (std::size_t member = 0; member < write->members.size(); ++member) {
    OrderedWrite::Confirmation& confirmation = write->members[member];
    if (confirmation.confirmed || confirmation.under_way) continue;
    confirmation.under_way = true;
    confirmation.refused.reset();
    const bool local = MUTANT("seal_locally_only") && write->mutation.what == MutationKind::seal;
    if (local && member != chunk->others.size()) {
      confirmed(chunk, write, member);
    } else if (member == chunk->others.size()) {
      chunk->tasks.spawn(apply_here(chunk, write));
    } else {
      chunk->tasks.spawn(apply_there(chunk, write, member));
    }
  }
}

Task<> PrimaryOrder::apply_here(Chunk chunk, std::shared_ptr<OrderedWrite> write) {
  const std::size_t member = chunk->others.size();
  const Instant until = endpoint_.executor().now() + settings_.try_time * settings_.tries;
  const ApplyTimer timer(loads_, self_, write->mutation.bytes.size(), endpoint_.executor().now());
  Mutation mutation = write->mutation;
  Result<std::uint64_t> length =
      co_await replica_.apply(std::move(mutation), until, Replica::StagedFor::primary).outcome();
  if (length) {
    note_latency(timer);
    write->length = *length;
    write->at_disk = std::max(write->at_disk, endpoint_.executor().now() - write->since);
    if (write->mutation.sync_follows) {
      Promise<bool> synced;
      write->synced_here.emplace(synced.future());
      tasks_.spawn(disks_.store_of(chunk->handle).syncs().sync_if_quick(chunk->handle),
                   [synced = std::move(synced)](Result<bool> result) mutable { synced.set(std::move(result)); });
    }
    confirmed(chunk, write, member);
  } else {
    refused(chunk, *write, member, std::move(length).error());
  }
}

bus::ApplyWrite PrimaryOrder::order_for(const PrimaryChunk& chunk, const OrderedWrite& write, bool with_bytes) const {
  const Mutation& mutation = write.mutation;
  bus::ApplyWrite ask;
  ask.handle = mutation.handle;
  ask.version = mutation.version;
  ask.primary = self_;
  ask.serial = mutation.serial;
  ask.committed = chunk.committed;
  ask.id = mutation.id;
  ask.what = mutation.what;
  ask.offset = mutation.offset;
  ask.size = mutation.size();
  ask.digest = mutation.digest;
  ask.count = mutation.count;
  ask.index = mutation.index;
  ask.time_ms = mutation.time_ms;
  ask.sync = mutation.sync_follows;
  if (with_bytes) {
    ask.crcs = write.wire;
    ask.payload = mutation.bytes;
  }
  return ask;
}

Task<> PrimaryOrder::apply_there(Chunk chunk, std::shared_ptr<OrderedWrite> write, std::size_t member) {
  const bus::Member other = chunk->others[member];
  bool with_bytes = write->delivery != Delivery::pushed;
  bool sent_in_vain = false;
  std::optional<Error> error;
  for (int attempt = 0; attempt < settings_.tries;) {
    bus::ApplyWrite ask = order_for(*chunk, *write, with_bytes);
    const Instant ordered = endpoint_.executor().now();
    const ApplyTimer timer(loads_, other.server, write->mutation.bytes.size(), ordered);
    Result<bus::ApplyWrite::Reply> reply =
        co_await batcher_.apply({other.control, other.server}, std::move(ask)).outcome();
    counted.hops.add(endpoint_.executor().now() - ordered);
    write->members[member].silent = !reply && reply.error().code == Code::deadline;
    if (write->members[member].silent) note_latency(timer);
    if (reply) note_latency(timer, from_us(reply->push_us));
    if (write->members[member].confirmed) co_return;
    if (reply) {
      if (attempt == 0 && !with_bytes) pushes_.note_wait(ordered - write->since + from_us(reply->push_us));
      write->members[member].synced = reply->synced;
      write->at_disk = std::max(write->at_disk, from_us(reply->disk_us));
      confirmed_through(chunk, write->mutation.serial, member);
      co_return;
    }
    const Code code = reply.error().code;
    // If bytes that were sent with the order are missing, the cause is that attempt's timeout.
    if (code == Code::missing_data && sent_in_vain) {
      master_.note_latency(other.server, settings_.try_time);
    } else {
      error = std::move(reply).error();
    }
    sent_in_vain = sent_in_vain || (with_bytes && code == Code::deadline);
    if ((code != Code::missing_data || !(with_bytes || sent_in_vain)) &&
        co_await wait_if_late(chunk, write, member, code))
      continue;
    ++attempt;
    if (code == Code::missing_data) {
      PROBE("a secondary lacked pushed bytes and got them with the order");
      with_bytes = write->mutation.bytes.size() <= kFragmentMax;  // the largest payload of a control message
      if (!with_bytes) co_await push_again(other, write);
    } else if (code == Code::out_of_order || code == Code::overloaded) {
      co_await endpoint_.executor().sleep(endpoint_.random().jitter(50ms));
    } else if (code == Code::lost_link || code == Code::cancelled) {
      co_await endpoint_.executor().sleep(endpoint_.random().jitter(20ms));
    } else if (code != Code::deadline && code != Code::expired) {
      break;  // a definite refusal, or the member cannot be reached
    } else if (write->mutation.bytes.size() > kResentBlindlyMax &&
               write->mutation.what != MutationKind::import_records) {
      with_bytes = false;  // they are probably in the member's queue; if not, it replies missing_data
    }
  }
  if (!write->members[member].confirmed) refused(chunk, *write, member, std::move(*error));
}

Task<bool> PrimaryOrder::wait_if_late(Chunk chunk, std::shared_ptr<OrderedWrite> write, std::size_t member, Code code) {
  Executor& executor = endpoint_.executor();
  if (code == Code::missing_data) {
    const Duration waited = executor.now() - write->since;
    const bool too_soon_to_know = write->delivery == Delivery::pushed && waited < settings_.data_wait * 2 / 3;
    if (!too_soon_to_know && !pushes_.may_still_arrive(write->mutation.id, waited)) co_return false;
    co_await executor.sleep(kLatePause);
    co_return true;
  }
  if (code != Code::out_of_order) co_return false;
  const std::shared_ptr<OrderedWrite> first = first_unconfirmed(*chunk, member);
  if (!first || first->mutation.serial >= write->mutation.serial) co_return false;
  while (first->members[member].under_way) co_await executor.sleep(kLatePause);
  co_return first->members[member].confirmed;
}

bool PrimaryOrder::is_mutating(ChunkHandle handle) const {
  const auto found = chunks_.find(handle);
  return found != chunks_.end() && !found->second->pending.empty() && !found->second->pending.begin()->second->refused;
}

bool PrimaryOrder::members_answer(ChunkHandle handle) const {
  const auto found = chunks_.find(handle);
  if (found == chunks_.end() || found->second->pending.empty()) return true;
  return std::ranges::none_of(found->second->pending.begin()->second->members,
                              [](const OrderedWrite::Confirmation& one) { return one.silent && !one.confirmed; });
}

// Pushes a large append again, in parts.
Task<> PrimaryOrder::push_again(bus::Member member, std::shared_ptr<OrderedWrite> write) {
  const Mutation& mutation = write->mutation;
  for (std::uint64_t at = 0; at < mutation.bytes.size(); at += kFragmentMax) {
    bus::PushFragment part;
    part.id = mutation.id;
    part.handle = mutation.handle;
    part.offset = at;
    part.part = static_cast<std::uint32_t>(at / kFragmentMax);
    part.payload = mutation.bytes.slice(at, kFragmentMax);
    part.crcs = wire_checksums(at, part.payload);
    for (int attempt = 0; attempt < kPushTries; ++attempt) {
      bus::PushFragment copy = part;
      if (pushes_.forward(member.data, member.server, std::move(copy))) break;
      co_await endpoint_.executor().sleep(5ms);  // the queue is full; it drains
    }
  }
}

// A member applies serials in order, so its reply also stands for earlier ones that were lost. Otherwise a mutation would
// be acknowledged before it is committed, and its writer could not read it.
void PrimaryOrder::confirmed_through(const Chunk& chunk, Serial serial, std::size_t member) {
  std::vector<std::shared_ptr<OrderedWrite>> writes;
  for (auto at = std::reverse_iterator(chunk->pending.upper_bound(serial));
       at != chunk->pending.rend() && !at->second->members[member].confirmed; ++at)
    writes.push_back(at->second);
  for (; !writes.empty(); writes.pop_back()) confirmed(chunk, writes.back(), member);
}

void PrimaryOrder::confirmed(Chunk chunk, std::shared_ptr<OrderedWrite> write, std::size_t member) {
  write->members[member].confirmed = true;
  write->members[member].under_way = false;
  const bool here = write->members.back().confirmed;
  // Seals, imports, truncations and punches need all members: the mutations after them rely on it.
  const bool bytes = write->mutation.what == MutationKind::write || write->mutation.what == MutationKind::append;
  const bool early = bytes && may_acknowledge_alone(*chunk) && !lags(*chunk);
  const bool enough = MUTANT("quorum_acknowledges") &&
                      std::ranges::count(write->members, true, &OrderedWrite::Confirmation::confirmed) > 1;
  const bool careless = MUTANT("acknowledge_before_secondaries") || enough;
  const bool everywhere = write->everywhere();
  if (everywhere) commit(chunk, *write);
  if (everywhere || ((early || careless) && here)) answer(chunk, *write);
  if (!everywhere && !write->answered && write->stuck()) fail_waiters(*chunk, *write);
  if (everywhere) chunk->progress.tell();
}

void PrimaryOrder::commit(Chunk chunk, const OrderedWrite& write) {
  const Mutation& mutation = write.mutation;
  const bool has_range = mutation.what == MutationKind::write || mutation.what == MutationKind::punch;
  const bool bytes = has_range || mutation.what == MutationKind::append;
  ++chunk->changes;
  if (has_range && !mutation.id.client.nil()) {
    bus::WriteChunk::Reply reply{mutation.serial, write.length};
    chunk->record(mutation.id, {mutation.offset, mutation.size(), mutation.digest, reply});
  } else if (mutation.what == MutationKind::append) {
    auto client = chunk->appending.find(mutation.id.client);
    if (client != chunk->appending.end() && --client->second.pending == 0) chunk->appending.erase(client);
  } else if (mutation.what == MutationKind::seal) {
    chunk->sealed = true;
  }
  chunk->used = endpoint_.executor().now();
  if (!mutation.id.client.nil()) staging_.release(mutation.id);
  chunk->pending_ids.erase(mutation.id);
  chunk->pending.erase(mutation.serial);
  chunk->committed = chunk->pending.empty() ? chunk->last : Serial{chunk->pending.begin()->first.value - 1};
  replica_.marks().committed(chunk->handle, chunk->version, chunk->committed);
  if (bytes && on_written) on_written(chunk->handle, mutation.offset < write.before && !write.unnamed);
  announce(std::move(chunk));
}

// Not if the session has ended since the version was activated: the master may have replaced this primary or be about
// to. Until the next version it waits for all members, because one of them would have promised the newer version.
bool PrimaryOrder::may_acknowledge_alone(const PrimaryChunk& chunk) const {
  if (chunk.configuration.ack != bus::AckMode::primary) return false;
  if (MUTANT("lease_never_checked")) return true;
  return session_.valid(endpoint_.executor().now()) && session_.since() <= chunk.ordered;
}

bool PrimaryOrder::lags(const PrimaryChunk& chunk) const {
  if (chunk.pending.empty()) return false;
  // Acknowledged bytes have left their writer's window, so nothing else limits them over all chunks.
  return chunk.pending.size() > settings_.backlog_max || staging_.bytes() > kStagedAloneMax ||
         endpoint_.executor().now() - chunk.pending.begin()->second->since > settings_.lag_max;
}

// After a pause this server may have been replaced without knowing it, so it asks the members first.
void PrimaryOrder::answer(Chunk chunk, OrderedWrite& write) {
  WaitList<> waiters = std::exchange(write.waiters, {});
  write.answered = true;
  if (waiters.empty()) return;
  if (needs_check(*chunk)) {
    tasks_.spawn(answer_if_current(std::move(chunk), std::move(waiters)));
    return;
  }
  if (on_acknowledged) on_acknowledged(chunk->handle, chunk->version, write.mutation.serial, write.mutation.id);
  waiters.tell();
}

// Answers are kept only for chunks in use. If there are many active versions, the idle ones end, as at a restart. The
// readers of a chunk that takes appends need its primary, and so does a seal that the master has not logged.
void PrimaryOrder::forget_idle() {
  const Instant now = endpoint_.executor().now();
  if (now < forget_next_) return;
  forget_next_ = now + settings_.records_age / 4;
  std::vector<std::pair<Instant, ChunkHandle>> idle;
  for (auto& [handle, chunk] : chunks_) {
    if (!chunk->pending.empty() || chunk->used + settings_.records_age > now) continue;
    const bool is_needed = chunk->sealed ? !chunk->seal_logged : disks_.find(handle).value_or(ChunkInfo()).appended;
    if (!is_needed && chunk.use_count() == 1) idle.emplace_back(chunk->used, handle);
    chunk->done.clear();
    chunk->done_order.clear();
    chunk->floors.clear();
  }
  std::ranges::sort(idle);
  for (const auto& [used, handle] : idle) {
    if (chunks_.size() <= settings_.idle_versions) break;
    PROBE("an idle version ended");
    end_below(handle, leads(handle).next());
  }
}

void PrimaryOrder::refused(Chunk chunk, OrderedWrite& write, std::size_t member, Error error) {
  log::write_limited(log::Level::warn, "replica_failed",
                     {{"chunk", chunk->handle},
                      {"serial", write.mutation.serial},
                      {"member", name_of(*chunk, member)},
                      {"reason", error.text()}});
  if (!waits_for_earlier(*chunk, write, member, error.code)) report_failure(chunk, member, write.since, error);
  write.members[member].under_way = false;
  write.members[member].refused = std::move(error);
  write.refused = true;
  fail_waiters(*chunk, write);
  if (chunk->ended || std::exchange(chunk->retrying, true)) return;
  PrimaryChunk& of = *chunk;
  of.tasks.spawn(retry_until_applied(std::move(chunk)));
}

// The report may have been lost, or the master may have kept the member. Members must not stay different because there
// are no new mutations.
Task<> PrimaryOrder::retry_until_applied(Chunk chunk) {
  for (Duration wait = settings_.retry_first; !chunk->ended; wait = std::min(wait * 2, settings_.retry_most)) {
    co_await endpoint_.executor().sleep(wait);
    const std::vector<std::shared_ptr<OrderedWrite>> refused = refused_writes(*chunk);
    if (refused.empty()) break;
    PROBE("a refused mutation was retried");
    for (const std::shared_ptr<OrderedWrite>& pending : refused) drive(chunk, pending);
  }
  chunk->retrying = false;
}

// A member applies serials in order: of those that it has not confirmed, only the first one tells what is wrong there.
bool PrimaryOrder::waits_for_earlier(const PrimaryChunk& chunk, const OrderedWrite& write, std::size_t member,
                                     Code code) {
  if (code != Code::out_of_order && code != Code::deadline) return false;
  const std::shared_ptr<OrderedWrite> first = first_unconfirmed(chunk, member);
  return first && first->mutation.serial < write.mutation.serial;
}

void PrimaryOrder::report_failure(Chunk chunk, std::size_t member, Instant since, const Error& error) {
  if (chunk->ended) return;
  // The member knows a newer version, and this server will soon learn of it.
  if (error.code == Code::stale_version || error.code == Code::not_primary) return;
  const ServerId reported = member < chunk->others.size() ? chunk->others[member].server : self_;
  const Instant now = endpoint_.executor().now();
  // A full staging area or a lost push is not the member's fault, unless nothing ever gets there.
  if (error.code == Code::missing_data && now - since < settings_.push_within) return;
  auto [last, first] = chunk->reported.try_emplace(reported, now);
  if (!first && now - last->second < settings_.report_every) return;
  last->second = now;
  const bool by_itself = reported == self_ || reports_itself(error.code);
  tasks_.spawn(master_.report_member(chunk->handle, chunk->version, reported, by_itself, error));
}

// The mutation stays pending. Only its waiters get the error.
void PrimaryOrder::fail_waiters(PrimaryChunk& chunk, OrderedWrite& write) {
  Error error{Code::replica_failed,
              fmt::format("chunk {} version {}: a member did not confirm the mutation", chunk.handle, chunk.version),
              {}};
  for (std::size_t member = 0; member < write.members.size(); ++member) {
    if (write.members[member].refused)
      error.why.push_back(write.members[member].refused->as_reason(name_of(chunk, member)));
  }
  if (!error.why.empty()) error.message += ": " + error.why.front().server + ": " + error.why.front().text();
  write.waiters.tell(fail(std::move(error)));
  chunk.progress.tell();
}

void PrimaryOrder::announce(Chunk chunk) {
  if (chunk->announcing || chunk->ended || chunk->others.empty()) return;
  chunk->announcing = true;
  Task<> announcing = announce_soon(chunk);
  chunk->tasks.spawn(std::move(announcing));
}

Task<> PrimaryOrder::announce_soon(Chunk chunk) {
  // A writer that waits for each reply leaves short gaps. Its next order carries the news, so only a real pause counts.
  do {
    co_await endpoint_.executor().sleep_until(chunk->used + settings_.announce_after);
  } while (chunk->pending.empty() && endpoint_.executor().now() < chunk->used + settings_.announce_after);
  chunk->announcing = false;
  if (!chunk->pending.empty()) co_return;  // the next order carries it
  for (const bus::Member& other : chunk->others) {
    bus::Committed news{chunk->handle, chunk->version, chunk->committed};
    (void)endpoint_.cast(bus::Peer::at(other.control), std::move(news), other.server);
  }
}

std::string PrimaryOrder::name_of(const PrimaryChunk& chunk, std::size_t member) const {
  if (member >= chunk.others.size()) return fmt::format("server {} (the primary)", self_);
  return fmt::format("server {} at {}", chunk.others[member].server, chunk.others[member].control);
}

}  // namespace gfs::chunkserver
