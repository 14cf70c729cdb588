#include "chunkserver/store/chunk.h"

namespace gfs::chunkserver {

void fill(InFlight& entry, const IntentRecord& intent, Lsn lsn) {
  entry.what = intent.what;
  entry.serial = intent.serial;
  entry.lsn = lsn;
  entry.bulk = intent.size > 0 && !intent.carries_bytes;
  entry.client = intent.id.client;
  entry.record = {.first = intent.id.sequence,
                  .count = intent.count,
                  .index = intent.index,
                  .offset = intent.offset,
                  .size = static_cast<std::uint32_t>(intent.size),
                  .digest = intent.digest,
                  .time_ms = intent.time_ms};
}

std::unique_ptr<Chunk> chunk_of(const ChunkMeta& meta) {
  auto chunk = std::make_unique<Chunk>();
  chunk->handle = meta.handle;
  chunk->version = meta.version;
  chunk->primary = meta.primary;
  chunk->fence = chunk->promised = meta.fence;
  chunk->fenced_primary = chunk->promised_to = meta.fenced_primary;
  chunk->serial = meta.serial;
  chunk->length = chunk->durable_length = meta.length;
  chunk->damaged = meta.damaged;
  chunk->distrusted = meta.distrusted;
  chunk->sealed = meta.sealed;
  chunk->suspect = meta.suspect;
  chunk->appended = !meta.records.empty();
  chunk->skipped.note_unknown_writes();
  chunk->name_durable = meta.length > 0;  // an empty chunk may have no data file yet
  chunk->lsn = chunk->meta_lsn = chunk->committed_lsn = chunk->data_synced_lsn = chunk->mark_after = meta.lsn;
  return chunk;
}

std::unique_ptr<Chunk> chunk_of(const IndexedChunk& indexed) {
  std::unique_ptr<Chunk> chunk = chunk_of(indexed.meta);
  chunk->appended = indexed.appended;
  return chunk;
}

ChunkMeta state_of(const Chunk& chunk) {
  return {.handle = chunk.handle,
          .version = chunk.version,
          .primary = chunk.primary,
          .serial = chunk.serial,
          .length = chunk.length,
          .lsn = chunk.lsn,
          .fence = chunk.promised,
          .fenced_primary = chunk.promised_to,
          .damaged = chunk.damaged,
          .distrusted = chunk.distrusted,
          .sealed = chunk.sealed,
          .suspect = chunk.suspect};
}

}  // namespace gfs::chunkserver
