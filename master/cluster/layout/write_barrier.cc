#include "master/cluster/layout/write_barrier.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/probe.h"

namespace gfs::master {

namespace {

// Slow disks must be able to finish within it. A writer would otherwise replace each frozen version before it is used.
constexpr Duration kActivationTime = 30s;
// After this time the job is postponed, because the worker's request must not time out.
constexpr Duration kYieldTime = 2s;

}  // namespace

Task<std::unique_ptr<WriteBarrier::Hold>> WriteBarrier::raise(InodeId file) {
  if (layout_.truncation.cuts(file)) co_await fail(Code::conflict, "file {} is being truncated", file);
  auto hold = std::make_unique<Hold>(layout_, file);
  if (MUTANT("removal_without_proof")) co_return hold;
  const std::vector<ChunkHandle> handles = chunks_to_check(file);
  std::vector<Task<Contents>> stops;
  stops.reserve(handles.size());
  for (const ChunkHandle handle : handles) stops.push_back(stop_chunk(handle));
  std::vector<Result<Contents>> stopped = co_await all_of(std::move(stops));
  for (std::size_t i = 0; i < handles.size(); ++i) {
    if (stopped[i]) co_await compare(file, handles[i], *stopped[i]);
  }
  for (const Result<Contents>& one : stopped) {
    if (!one) co_await fail(Code::unavailable, "file {} cannot be frozen: {}", file, one.error().text());
  }
  co_return hold;
}

Task<> WriteBarrier::freeze(InodeId file) {
  // A writer's request is a change, which brings the next job. That job must not take the version away again.
  Executor& executor = endpoint_.executor();
  co_await with_deadline(executor, executor.now() + kYieldTime, "waiting for a writer", layout_.writers.yield_to(file));
  const Hold hold(layout_, file);
  std::vector<Task<>> freezes;
  for (const ChunkHandle handle : chunks_to_check(file)) freezes.push_back(freeze_chunk(handle));
  std::vector<Result<>> frozen = co_await all_of(std::move(freezes));
  for (Result<>& one : frozen) co_await std::move(one);
}

bool WriteBarrier::is_reachable(InodeId file) const {
  return std::ranges::all_of(chunks_to_check(file), [this](ChunkHandle handle) {
    const Chunk chunk = *state_.chunks().find(handle);
    return std::ranges::any_of(chunk.configuration.members, [&](ServerId member) {
      const ServerTable::Replica replica = servers_.replica(member, handle, false);
      return is_up(member) && replica != ServerTable::Replica::missing && replica != ServerTable::Replica::in_doubt;
    });
  });
}

std::vector<ChunkHandle> WriteBarrier::chunks_to_check(InodeId file) const {
  std::vector<ChunkHandle> handles = state_.chunks().range(file, state_.chunks().part(file) ? 1 : 0, kChunksMax);
  std::erase_if(handles, [this](ChunkHandle handle) {
    const Chunk chunk = *state_.chunks().find(handle);
    const auto lacks_it = [&](ServerId member) {
      return !state_.servers().contains(member) ||
             servers_.replica(member, handle, false) == ServerTable::Replica::missing;
    };
    const Configuration& configuration = chunk.configuration;
    const bool is_lost = std::ranges::all_of(configuration.members, lacks_it) &&
                         std::ranges::all_of(configuration.settled_members, lacks_it);
    return (configuration.unwritten || is_lost) && !layout_.restores.is_old(handle, chunk);
  });
  return handles;
}

Task<WriteBarrier::Contents> WriteBarrier::stop_chunk(ChunkHandle handle) {
  if (co_await freeze_present_version(handle).outcome()) {
    if (Result<Contents> contents = co_await ask_members(handle).outcome()) co_return *contents;
  }
  co_await freeze_next_version(handle);
  co_return co_await ask_members(handle);
}

Task<> WriteBarrier::freeze_chunk(ChunkHandle handle) {
  if (!co_await freeze_present_version(handle).outcome()) co_await freeze_next_version(handle);
}

Task<> WriteBarrier::freeze_present_version(ChunkHandle handle) {
  const Semaphore::Held turn = co_await freezes_.take(1);
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk || !layout_.reconfigurer.is_settled(handle, *chunk))
    co_await fail(Code::unavailable, "chunk {} needs another version", handle);
  const Configuration& configuration = chunk->configuration;
  if (!is_up(configuration.primary)) {
    // The end of its lease has frozen its versions. But no other member has what it has acknowledged alone.
    if (layout_.orders.session_left(configuration.primary) == Duration::zero() && configuration.lone.empty()) co_return;
    co_await fail(Code::unavailable, "the primary of chunk {} does not answer", handle);
  }
  Result<bus::Configure::Reply> frozen = co_await layout_.orders.configure(handle, *chunk, true).outcome();
  layout_.active.forget_up_to(handle, configuration.version);  // even if only the answer was lost
  // A primary that cannot resume the version acknowledges nothing in it either.
  if (!frozen && frozen.error().code != Code::conflict) co_await fail(std::move(frozen));
}

Task<> WriteBarrier::freeze_next_version(ChunkHandle handle) {
  PROBE("a chunk was activated for the removal of its file");
  const Instant until = endpoint_.executor().now() + kActivationTime;
  const Semaphore::Held turn = co_await with_deadline(endpoint_.executor(), until, "freezing", activations_.take(1));
  layout_.active.forget(handle);  // a frozen version may have lost a member since
  co_await with_deadline(endpoint_.executor(), until, "freezing", layout_.activator.make_frozen(handle));
}

// Every member has each acknowledged write. An overwrite is reported by the one that was the primary at its time.
Task<WriteBarrier::Contents> WriteBarrier::ask_members(ChunkHandle handle) {
  const Semaphore::Held turn = co_await freezes_.take(1);
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk) co_return fail(Code::not_found, "chunk {} no longer exists", handle);
  const bus::ChunkLength ask{handle, chunk->configuration.version};
  std::vector<Task<Contents>> requests;
  for (const ServerId member : chunk->configuration.members) {
    if (!is_up(member)) continue;
    const Server* server = servers_.find(member);
    if (!server->registered()) co_return fail(Code::unavailable, "server {} has not registered yet", member);
    requests.push_back(endpoint_.call(bus::Peer::on(server->route), ask));
  }
  if (requests.empty()) co_return fail(Code::unavailable, "no member of chunk {} is up", handle);
  Contents all;
  std::vector<Result<Contents>> replies = co_await all_of(std::move(requests));
  for (Result<Contents>& reply : replies) {
    const Contents one = co_await std::move(reply);
    all.length = std::max(all.length, one.length);
    all.overwritten = all.overwritten || one.overwritten;
  }
  co_return all;
}

Task<> WriteBarrier::compare(InodeId file, ChunkHandle handle, Contents contents) {
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  const Inode* inode = state_.names().inode(file);
  if (!chunk || inode == nullptr) co_return;
  const std::uint64_t size = inode->size;
  if (contents.length > 0 && chunk->index * state_.chunk_size() + contents.length > size) {
    PROBE("a file had grown when it was about to be removed");
    const Result<SetSizeOp> growth = co_await syncer_.sync(file, kChunksMax - 1).outcome();
    if (!growth) co_await fail(Code::conflict, "file {} may have grown: {}", file, growth.error().text());
    // Otherwise only some members had those bytes, so they were never acknowledged.
    if (growth->size > size) {
      (void)co_await journal_.commit(*growth);
      co_await fail(Code::conflict, "file {} has grown", file);
    }
  }
  if (contents.overwritten && !MUTANT("removal_ignores_overwrite")) {
    PROBE("a file had been overwritten when it was about to be removed");
    co_await fail(Code::conflict, "file {} has an overwrite that its primary has yet to report", file);
  }
}

}  // namespace gfs::master
