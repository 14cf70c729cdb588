#include "chunkserver/store/chunk_syncs.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "chunkserver/store/chunk_use.h"

namespace gfs::chunkserver {

Task<std::uint64_t> ChunkSyncs::sync(ChunkHandle handle) { return detached(core_.tasks, sync_now(handle)); }

Task<bool> ChunkSyncs::sync_if_quick(ChunkHandle handle) {
  if (MUTANT("carried_sync_skipped")) co_return true;
  const Chunk* chunk = chunks_.look_up(handle);
  if (chunk == nullptr || chunk->bulk_unsynced()) co_return false;
  // If the last mutation has synced both files, the reply need not wait for the records that say so.
  if (!core_.broken && chunk->committed_lsn <= std::min({chunk->data_synced_lsn, chunk->marked_lsn, chunk->mark_after}))
    co_return true;
  co_return (co_await sync(handle).outcome()).has_value();
}

Task<> ChunkSyncs::settle_rested() {
  if (settling_) co_return;
  settling_ = true;
  Result<> done = co_await detached(core_.tasks, settle_rested_now()).outcome();
  settling_ = false;
  co_await std::move(done);
}

// Syncs the journal, and with it record `lsn` of the chunk, which is in the file already.
Task<> ChunkSyncs::sync_journal(Chunk* chunk, Lsn lsn) {
  co_await sync_records();
  chunk->marked_lsn = std::max(chunk->marked_lsn, lsn);
}

Task<> ChunkSyncs::sync_record(Chunk* chunk, Lsn lsn) {
  if (core_.journal.kept_on_disk() < lsn) co_await sync_records();
  chunk->marked_lsn = std::max(chunk->marked_lsn, lsn);
}

// Syncs the data file and its name. Calls that arrive during a sync share the next one.
Task<> ChunkSyncs::sync_data(Chunk* chunk) {
  Activity& activity = *chunk->activity;
  if (activity.syncing) {
    co_await activity.next_sync.wait();
    co_return;
  }
  activity.syncing = true;
  Result<> result = co_await sync_data_once(chunk).outcome();
  while (!activity.next_sync.empty()) {
    WaitList<> waiting = std::exchange(activity.next_sync, {});
    Result<> next = co_await sync_data_once(chunk).outcome();
    waiting.tell(std::move(next));
  }
  activity.syncing = false;
  co_await std::move(result);
}

// Syncs the data file, which contains all records through `through`, and its name.
Task<> ChunkSyncs::sync_data_file(Chunk* chunk, Lsn through, MutationJournal::Need record) {
  std::shared_ptr<File> file = co_await core_.files.open(chunk->handle, true);
  std::vector<Future<void>> names;
  if (!chunk->name_durable) names = core_.begin_name_syncs(chunk->handle);
  Result<> synced = co_await file->sync().outcome();
  if (!synced) {
    co_await core_.break_down_at(chunk->handle, synced.error());
    co_await fail(std::move(synced).error());
  }
  co_await core_.await_syncs(std::move(names));
  chunk->name_durable = true;
  chunk->data_synced_lsn = std::max(chunk->data_synced_lsn, through);
  // Nothing waits for this record: as long as the bytes are unchanged, its loss only makes a start verify them.
  chunk->durable_record_lsn =
      core_.journal.append(DurableRecord{chunk->handle, chunk->data_synced_lsn}, {}, record).lsn;
}

Task<> ChunkSyncs::sync_names(Chunk* chunk) { co_await core_.await_syncs(core_.begin_name_syncs(chunk->handle)); }

Task<> ChunkSyncs::cut_tail(Chunk* chunk) {
  CHECK(chunk->activity->in_flight.empty(), "the bytes beyond a chunk's length belong to no mutation");
  chunk->activity->tail_garbage = true;  // after a failure, the next mutation or checkpoint tries again
  const std::shared_ptr<File> file = co_await core_.files.open(chunk->handle, true);
  if (co_await file->size() > chunk->length) {
    co_await file->truncate(chunk->length);
    co_await sync_data_file(chunk, chunk->data_synced_lsn);
  }
  chunk->activity->tail_garbage = false;
}

// If this record fails too, so does the intent behind it.
void ChunkSyncs::repeat_failed_durable_record(Chunk* chunk) {
  if (chunk->durable_record_lsn == 0 || core_.journal.last_failed() < chunk->durable_record_lsn) return;
  if (MUTANT("durable_record_not_repeated")) return;
  chunk->durable_record_lsn = core_.journal.append(DurableRecord{chunk->handle, chunk->data_synced_lsn}).lsn;
}

Task<std::uint64_t> ChunkSyncs::sync_now(ChunkHandle handle) {
  co_await core_.usable();
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  const std::uint64_t length = chunk->length;
  const Lsn through = chunk->committed_lsn;
  if (chunk->bulk_unsynced()) co_await sync_data(chunk);
  // The journal has the bytes of all other mutations, and all checksums. The record that they are synced reaches the
  // disk with them. If they are there already, it waits for the next sync: it is not worth one of its own.
  const bool waits = core_.journal.at_rest();
  if (!waits) note_synced(chunk, through);
  co_await sync_journal(chunk, through);
  if (waits) note_synced(chunk, through);
  chunk->durable_length = std::max(chunk->durable_length, std::min(length, chunk->length));
  co_return length;
}

Task<> ChunkSyncs::sync_records() {
  Result<> synced = co_await core_.journal.sync().outcome();
  if (core_.journal.broken()) {
    Error error = *core_.journal.broken();
    if (error.code == Code::overloaded) error.code = Code::io_error;  // final, whatever the cause was
    core_.break_down(std::move(error));
  }
  co_await std::move(synced);
}

void ChunkSyncs::sync_records_soon() {
  constexpr Duration kPause = 200ms;  // in a burst, the next write's sync takes the records along
  if (!std::exchange(records_due_, core_.executor.now() + kPause)) core_.tasks.spawn(sync_records_when_due());
}

Task<> ChunkSyncs::sync_records_when_due() {
  while (core_.executor.now() < *records_due_) co_await core_.executor.sleep_until(*records_due_);
  records_due_.reset();
  co_await core_.usable();
  if (!core_.journal.at_rest()) co_await sync_records();
}

Task<> ChunkSyncs::sync_data_once(Chunk* chunk) {
  co_await core_.usable();
  const std::uint64_t length = chunk->length;
  co_await sync_data_file(chunk, chunk->committed_lsn);
  chunk->durable_length = std::max(chunk->durable_length, std::min(length, chunk->length));
}

// The caller has synced everything of the chunk up to `through`. Mutations in flight are later, and are either marked
// already, or will be.
void ChunkSyncs::note_synced(Chunk* chunk, Lsn through) {
  if (core_.broken || chunk->suspect || chunk->version.value == 0 || through <= chunk->mark_after) return;
  core_.journal.append(SyncedRecord{chunk->handle, through}, {}, MutationJournal::Need::nothing);
  if (!MUTANT("synced_not_marked")) chunk->mark_after = through;
}

Task<> ChunkSyncs::settle_rested_now() {
  constexpr std::size_t kLookedAtOnce = 4096, kSyncedAtOnce = 64;
  co_await core_.usable();
  const Lsn rested = std::exchange(rested_through_, core_.journal.last());
  std::vector<std::pair<ChunkHandle, Lsn>> due;
  std::size_t syncs = 0;
  auto it = chunks_.dirty().upper_bound(rested_from_);
  for (std::size_t looked = 0; looked < std::min(chunks_.dirty().size(), kLookedAtOnce); ++looked) {
    if (it == chunks_.dirty().end()) it = chunks_.dirty().begin();
    const ChunkHandle handle = *it++;
    rested_from_ = handle;
    Chunk* found = chunks_.look_up(handle);
    if (found == nullptr) continue;
    const Chunk& chunk = *found;
    if (chunk.lsn > rested || chunk.lsn <= chunk.mark_after || chunk.version.value == 0 || chunk.suspect ||
        chunk.leaving)
      continue;
    due.emplace_back(handle, chunk.lsn);
    if (chunk.bulk_unsynced() && ++syncs == kSyncedAtOnce) break;  // the others cost a record each
  }
  for (const auto& [handle, lsn] : due) co_await settle_rested_chunk(handle, lsn);
  if (!core_.journal.at_rest()) co_await sync_records();
}

Task<> ChunkSyncs::settle_rested_chunk(ChunkHandle handle, Lsn lsn) {
  Chunk* chunk = chunks_.look_up(handle);
  if (chunk == nullptr || chunk->lsn != lsn || chunk->leaving) co_return;
  ChunkUse use(chunk);
  if (chunk->bulk_unsynced()) co_await sync_data(chunk);
  // The records are synced with this one, or before it.
  if (chunk->lsn == lsn && chunk->activity->in_flight.empty()) note_synced(chunk, lsn);
}

}  // namespace gfs::chunkserver
