// ChunkSyncs: forces chunks to the disk, on request and after they have rested. A power failure does not put a synced
// chunk in doubt.
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include "chunkserver/store/chunk_registry.h"
#include "chunkserver/store/store_core.h"

namespace gfs::chunkserver {

class ChunkSyncs {
 public:
  ChunkSyncs(StoreCore& core, ChunkRegistry& chunks) : core_(core), chunks_(chunks) {}

  // Returns when everything written before the call is on the disk.
  Task<std::uint64_t> sync(ChunkHandle handle);
  // The same, but only if the data file needs no sync. Returns whether it has synced, and never fails.
  Task<bool> sync_if_quick(ChunkHandle handle);
  // Call from time to time. Syncs chunks that have not changed since the call before, and records that they are synced.
  Task<> settle_rested();

  // For the other parts of the store.
  Task<> sync_journal(Chunk* chunk, Lsn lsn);
  // The same, but returns at once if that record is on the disk.
  Task<> sync_record(Chunk* chunk, Lsn lsn);
  Task<> sync_data(Chunk* chunk);
  Task<> sync_data_file(Chunk* chunk, Lsn through, MutationJournal::Need record = MutationJournal::Need::written);
  Task<> sync_names(Chunk* chunk);
  // Durably removes the bytes beyond the chunk's length, which would otherwise reappear in a later gap. No mutation may be
  // in flight.
  Task<> cut_tail(Chunk* chunk);
  void note_synced(Chunk* chunk, Lsn through);
  // Syncs the journal in the background once these calls pause, so that a power cut puts no synced chunk in doubt.
  void sync_records_soon();
  // Call directly before the record of a mutation or copy that changes synced bytes. Without the record of that sync, recovery
  // would verify the earlier writes, find them changed, and drop them.
  void repeat_failed_durable_record(Chunk* chunk);

 private:
  Task<std::uint64_t> sync_now(ChunkHandle handle);
  Task<> sync_records();
  Task<> sync_records_when_due();
  Task<> sync_data_once(Chunk* chunk);
  Task<> settle_rested_now();
  Task<> settle_rested_chunk(ChunkHandle handle, Lsn lsn);

  StoreCore& core_;
  ChunkRegistry& chunks_;

  std::optional<Instant> records_due_;  // while sync_records_when_due() waits
  bool settling_ = false;
  Lsn rested_through_ = 0;   // the last record at the last settle_rested() ...
  ChunkHandle rested_from_;  // ... and the last chunk that it looked at
};

}  // namespace gfs::chunkserver
