// PrimaryOrder: which chunks this server is primary of, from the activation of a version to its end.
#include <algorithm>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "chunkserver/primary/primary_order.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kReleasedMax = 4096;
constexpr Duration kStandTime = 1s;

}  // namespace

void PrimaryOrder::watch_stalls() {
  const Instant now = endpoint_.executor().now();
  if (now - turn_ > settings_.stall) stalled_ = now;
  turn_ = now;
  watch_ = endpoint_.executor().after(settings_.stall / 4, [this] { watch_stalls(); });
}

Result<PrimaryOrder::Chunk> PrimaryOrder::primary_of(ChunkHandle handle, Version version) {
  if (!MUTANT("lease_never_checked")) {
    Result<> session = session_.check(endpoint_.executor().now());
    if (!session) return fail(std::move(session));
  }
  if (released_.contains(handle)) {
    return fail(Code::not_found, "chunk {}: server {} has released it: it has other members or belongs to no file",
                handle, self_);
  }
  auto found = chunks_.find(handle);
  if (found == chunks_.end() || found->second->ended) {
    std::optional<ChunkInfo> held = disks_.find(handle);
    if (held && std::max(held->version, held->fence) > version) {
      return fail(Code::stale_version, "chunk {} version {}: version {} is held here, {} promised", handle, version,
                  held->version, held->fence);
    }
    return fail(Code::not_primary, "chunk {}: server {} is not its active primary", handle, self_);
  }
  const PrimaryChunk& chunk = *found->second;
  if (chunk.version < version) {
    return fail(Code::not_primary, "chunk {} version {}: server {} has version {} active", handle, version, self_,
                chunk.version);
  }
  if (chunk.version > version) {
    return fail(Code::stale_version, "chunk {} version {}: version {} is active", handle, version, chunk.version);
  }
  // While the lease had expired, the master may have taken the version for frozen (master/cluster/layout/write_barrier.h).
  if (session_.since() > chunk.ordered) found->second->frozen = true;
  return found->second;
}

bool PrimaryOrder::needs_check(const PrimaryChunk& chunk) {
  const Instant now = endpoint_.executor().now();
  if (now - turn_ > settings_.stall) {
    stalled_ = now;
    turn_ = now;
  }
  return chunk.checked < stalled_;
}

Task<> PrimaryOrder::check_current(Chunk chunk) {
  if (!needs_check(*chunk)) co_return;
  PROBE("a primary asked after a pause whether it is still current");
  const Instant asked = endpoint_.executor().now();
  std::vector<Task<>> questions;
  for (const bus::Member& other : chunk->others) {
    bus::PrepareVersion ask{chunk->handle, chunk->version, self_};
    questions.push_back(ask_if_current(other, std::move(ask)));
  }
  std::vector<Result<>> answers = co_await all_of(std::move(questions));
  for (Result<>& answer : answers) {
    if (answer) continue;
    if (answer.error().code == Code::stale_version) {
      end_below(chunk->handle, chunk->version.next());
      co_await fail(Code::stale_version, "chunk {} version {}: a newer version was granted meanwhile", chunk->handle,
                    chunk->version);
    }
    co_await fail(Code::replica_failed,
                  "chunk {} version {}: it is not known whether this version is still current: {}", chunk->handle,
                  chunk->version, answer.error().text());
  }
  if (chunk->ended) {
    co_await fail(Code::stale_version, "chunk {} version {}: it ended meanwhile", chunk->handle, chunk->version);
  }
  chunk->checked = std::max(chunk->checked, asked);
}

Task<> PrimaryOrder::ask_if_current(bus::Member member, bus::PrepareVersion ask) {
  bus::CallOptions options;
  options.deadline = kStandTime;
  options.receiver = member.server;
  (void)co_await endpoint_.call(bus::Peer::at(member.control), std::move(ask), options);
}

Task<> PrimaryOrder::answer_if_current(Chunk chunk, WaitList<> waiters) {
  Result<> current = co_await check_current(chunk).outcome();
  if (current) {
    waiters.tell();
    co_return;
  }
  PROBE("a primary that was replaced during a pause did not acknowledge");
  waiters.tell(fail(Error{Code::replica_failed, current.error().message, current.error().why}));
}

Task<bus::AskCommitted::Reply> PrimaryOrder::ask_committed(bus::AskCommitted ask, bus::Caller) {
  Chunk chunk = co_await primary_of(ask.handle, ask.version);
  co_await check_current(chunk);
  const std::optional<CommittedTo> to = committed(ask.handle, chunk->version);
  if (!to) co_await fail(Code::stale_version, "chunk {} version {}: it ended meanwhile", chunk->handle, chunk->version);
  co_return bus::AskCommitted::Reply{to->serial, to->length};
}

std::optional<CommittedTo> PrimaryOrder::committed(ChunkHandle handle, Version version) const {
  auto found = chunks_.find(handle);
  if (found == chunks_.end() || found->second->ended || found->second->version != version) return std::nullopt;
  const PrimaryChunk& chunk = *found->second;
  return CommittedTo{chunk.committed, chunk.pending.empty() ? chunk.end : chunk.pending.begin()->second->before};
}

void PrimaryOrder::activate(bus::Configure configuration, std::vector<ServerId> damaged, Instant ordered) {
  const ChunkHandle handle = configuration.handle;
  end_below(handle, configuration.version);
  auto chunk = std::make_shared<PrimaryChunk>();
  chunk->handle = handle;
  chunk->version = configuration.version;
  for (const bus::Member& member : configuration.members) {
    if (member.server != self_) chunk->others.push_back(member);
  }
  chunk->imported = configuration.before.value == 0;
  chunk->frozen = configuration.frozen;
  chunk->configuration = std::move(configuration);
  chunk->damaged = std::move(damaged);
  if (std::optional<ChunkInfo> held = disks_.find(handle)) {
    chunk->end = held->length;
    chunk->sealed = held->sealed;
    // The import comes before the first append and before the seal. Afterwards the chunk before may be gone.
    chunk->imported = chunk->imported || held->appended || held->sealed;
  }
  chunk->ordered = chunk->checked = ordered;
  chunk->used = endpoint_.executor().now();
  chunks_[handle] = chunk;
  released_.erase(handle);
  replica_.marks().committed(handle, chunk->version, Serial{});
  if (on_written && chunk->end > 0 && !chunk->sealed) on_written(handle, false);
  announce(std::move(chunk));
}

Task<> PrimaryOrder::readable_around(Chunk chunk, std::uint64_t offset, std::uint64_t size) {
  if (chunk->damaged.empty()) co_return;  // a block that is bad only here will be replaced
  const std::uint64_t end = offset + size;
  for (std::uint64_t first : {offset / kBlockSize * kBlockSize, (end - 1) / kBlockSize * kBlockSize}) {
    const std::uint64_t old = std::min(chunk->end, first + kBlockSize);
    if (old <= first || (offset <= first && old <= end)) continue;  // no old bytes would stay
    (void)co_await disks_.store_of(chunk->handle).reads().read(chunk->handle, first, 1);
  }
}

Task<> PrimaryOrder::give_way(Chunk chunk, Error why) {
  if (!chunk->others.empty() && !chunk->ended) {
    const ChunkHandle handle = chunk->handle;
    const Version version = chunk->version;
    Task<Version> asked =
        handovers_.join({handle, version}, master_.report_member(handle, version, self_, true, why)).landing;
    const Version next = co_await std::move(asked);
    if (next > version) {
      PROBE("a primary without room gave way");
      end_below(handle, next);
      co_await fail(Code::not_primary, "chunk {} version {}: server {} is full, and the chunk has other members now",
                    handle, version, self_);
    }
  }
  co_await fail(std::move(why));
}

std::vector<ServerId> PrimaryOrder::damaged(ChunkHandle handle) const {
  auto found = chunks_.find(handle);
  return found == chunks_.end() ? std::vector<ServerId>() : found->second->damaged;
}

bool PrimaryOrder::active(ChunkHandle handle, Version version) const {
  return version.value > 0 && leads(handle) == version;
}

Version PrimaryOrder::leads(ChunkHandle handle) const {
  auto found = chunks_.find(handle);
  return found != chunks_.end() && !found->second->ended ? found->second->version : Version{};
}

bool PrimaryOrder::frozen(ChunkHandle handle, Version version) const {
  return active(handle, version) && chunks_.at(handle)->frozen;
}

Result<> PrimaryOrder::unfrozen(const PrimaryChunk& chunk) const {
  if (!chunk.frozen || MUTANT("frozen_takes_serials")) return {};
  return fail(Code::not_primary, "chunk {} version {}: it is frozen and accepts no more mutations", chunk.handle,
              chunk.version);
}

Task<> PrimaryOrder::freeze(ChunkHandle handle, Version version) {
  if (!active(handle, version)) {
    co_await fail(Code::stale_version, "chunk {} version {}: it is not active here", handle, version);
  }
  Chunk chunk = chunks_.at(handle);
  if (!std::exchange(chunk->frozen, true)) log::debug("version_frozen", {{"chunk", handle}, {"version", version}});
  chunk->arrivals.tell();  // their writers' previous batches will not come
  if (chunk->pending.empty()) co_return;
  PROBE("mutations were in flight when their version was frozen");
  Executor& executor = endpoint_.executor();
  const Instant until = executor.now() + settings_.freeze_time;
  (void)co_await with_deadline(executor, until, "freezing", settled(chunk)).outcome();
  if (chunk->ended) co_await fail(Code::stale_version, "chunk {} version {}: the version ended", handle, version);
  if (!chunk->pending.empty()) co_await fail(unconfirmed(*chunk));
}

void PrimaryOrder::freeze_all() {
  for (auto& [handle, chunk] : chunks_) {
    chunk->frozen = true;
    chunk->arrivals.tell();
  }
}

Error PrimaryOrder::unconfirmed(const PrimaryChunk& chunk) const {
  Error error{Code::replica_failed, {}, {}};
  for (std::size_t member = 0; member <= chunk.others.size(); ++member) {
    std::size_t missing = 0;
    std::optional<Error> refused;
    for (const auto& [serial, pending] : chunk.pending) {
      const OrderedWrite::Confirmation& confirmation = pending->members[member];
      if (confirmation.confirmed) continue;
      ++missing;
      if (!refused) refused = confirmation.refused;
    }
    if (missing == 0) continue;
    const std::string late = fmt::format("{} mutations are not confirmed yet", missing);
    error.why.push_back(refused ? refused->as_reason(name_of(chunk, member)) : Reason{name_of(chunk, member), late});
  }
  error.message = fmt::format("chunk {} version {} is frozen, but its members differ", chunk.handle, chunk.version);
  if (!error.why.empty()) error.message += ": " + error.why.front().server + ": " + error.why.front().text();
  return error;
}

void PrimaryOrder::end_below(ChunkHandle handle, Version version) {
  auto found = chunks_.find(handle);
  if (found == chunks_.end() || found->second->version >= version) return;
  Chunk chunk = found->second;
  chunks_.erase(found);
  chunk->ended = true;
  std::map<Serial, std::shared_ptr<OrderedWrite>> pending = std::move(chunk->pending);
  chunk->pending.clear();
  chunk->pending_ids.clear();
  chunk->tasks.cancel();  // the tasks hold the chunk, so this breaks the cycle
  for (auto& [serial, write] : pending) {
    staging_.unpin(write->mutation.id);
    fail_waiters(*chunk, *write);
  }
  chunk->progress.tell();
  chunk->arrivals.tell();
}

void PrimaryOrder::release(ChunkHandle handle, Version version) {
  std::optional<ChunkInfo> held = disks_.find(handle);
  if (held && std::max(held->version, held->fence) > version) {
    PROBE("a late release was ignored");
    return;
  }
  auto found = chunks_.find(handle);
  if (found != chunks_.end()) end_below(handle, found->second->version.next());
  auto [at, first] = released_.try_emplace(handle, version);
  at->second = std::max(at->second, version);
  if (!first) return;
  released_order_.push_back(handle);
  if (released_order_.size() > kReleasedMax) {
    released_.erase(released_order_.front());
    released_order_.pop_front();
  }
}

bool PrimaryOrder::released(ChunkHandle handle, Version version) const {
  auto found = released_.find(handle);
  return found != released_.end() && version <= found->second;
}

}  // namespace gfs::chunkserver
