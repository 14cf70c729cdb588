#include "chunkserver/store/chunk_versions.h"

#include "base/check.h"
#include "base/mutant.h"
#include "chunkserver/store/chunk_use.h"

namespace gfs::chunkserver {

Task<> ChunkVersions::promise(ChunkHandle handle, Version version, ServerId primary) {
  co_await core_.usable();
  co_await chunks_.staying(handle);
  if (!chunks_.contains(handle)) co_await core_.room_for(0);
  co_await fence(chunks_.entry(handle), version, primary);
  co_await detached(core_.tasks, promise_now(handle, version, primary));
}

Task<> ChunkVersions::adopt(ChunkHandle handle, Version version, ServerId primary, bool create) {
  co_await core_.usable();
  co_await chunks_.staying(handle);
  if (!chunks_.contains(handle)) {
    if (!create) co_await fail(Code::not_found, "chunk {}: not held here", handle);
    co_await core_.room_for(0);
  }
  co_await fence(chunks_.entry(handle), version, primary);
  co_await detached(core_.tasks, adopt_now(handle, version, primary, create));
}

// Takes effect in memory at once, so that no older mutation begins while the promise is being written.
Result<> ChunkVersions::fence(Chunk* chunk, Version version, ServerId primary) {
  if (version.value == 0) return fail(Code::invalid_argument, "chunk {}: no version", chunk->handle);
  if (chunk->superseded) return fail(Code::unavailable, "chunk {}: it has moved to another disk", chunk->handle);
  const bool older = version < chunk->fence || version < chunk->version;
  const bool other = version == chunk->fence && !chunk->fenced_primary.nil() && primary != chunk->fenced_primary;
  if (older || other) {
    return fail(Code::stale_version, "chunk {} version {} of primary {}: version {} of {} is promised here",
                chunk->handle, version, primary, chunk->fence, chunk->fenced_primary);
  }
  chunk->fence = version;
  chunk->fenced_primary = primary;
  return {};
}

Task<> ChunkVersions::promise_now(ChunkHandle handle, Version version, ServerId primary) {
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  Activity& activity = *chunk->activity;
  Semaphore::Held turn = co_await activity.gate.take(1);
  co_await drained(chunk);
  co_await fence(chunk, version, primary);  // a newer one may have come while we waited
  if (version == chunk->promised) co_return;
  PromiseRecord record{handle, version, primary, chunk->committed_lsn,
                       chunk->version.value + chunk->promised.value == 0};
  MutationJournal::Appended appended = core_.journal.append(record);
  chunk->lsn = appended.lsn;
  chunks_.dirty().insert(handle);
  co_await std::move(appended.written);
  if (!MUTANT("adopt_not_durable")) co_await syncs_.sync_journal(chunk, appended.lsn);
  chunk->promised = version;
  chunk->promised_to = primary;
  checkpoints_.checkpoint_if_due();
}

Task<> ChunkVersions::adopt_now(ChunkHandle handle, Version version, ServerId primary, bool create) {
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  Activity& activity = *chunk->activity;
  Semaphore::Held turn = co_await activity.gate.take(1);
  co_await drained(chunk);
  if (chunk->version.value == 0 && !create) co_await fail(Code::not_found, "chunk {}: not held here", handle);
  if (chunk->suspect) {
    co_await fail(Code::suspect, "chunk {} version {}: it may have lost bytes in a power cut", handle, version);
  }
  co_await fence(chunk, version, primary);
  if (version == chunk->version) co_return;
  CHECK(version > chunk->version && activity.in_flight.empty(), "a version follows all mutations of older ones");
  AdoptRecord record{handle, version, primary, chunk->committed_lsn, chunk->version.value + chunk->promised.value == 0};
  MutationJournal::Appended appended = core_.journal.append(record);
  chunk->lsn = appended.lsn;
  chunks_.dirty().insert(handle);
  co_await std::move(appended.written);
  if (!MUTANT("adopt_not_durable")) co_await syncs_.sync_journal(chunk, appended.lsn);
  chunk->version = chunk->promised = version;
  chunk->primary = chunk->promised_to = primary;
  chunk->serial = Serial{};
  chunk->current = true;
  activity.plan_serial = Serial{};
  checkpoints_.checkpoint_if_due();
}

}  // namespace gfs::chunkserver
