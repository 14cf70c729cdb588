#include "chunkserver/store/chunk_repairs.h"

#include "base/disk/small_file.h"
#include "base/encoding/crc32c.h"
#include "base/log.h"
#include "chunkserver/store/chunk_use.h"
#include "chunkserver/store/damaged_files.h"

namespace gfs::chunkserver {

Task<> ChunkRepairs::repair_block(ChunkHandle handle, std::uint32_t block, Bytes bytes) {
  return detached(core_.tasks, repair_block_now(handle, block, std::move(bytes)));
}

Task<bool> ChunkRepairs::settle_damage(ChunkHandle handle) { return detached(core_.tasks, settle_damage_now(handle)); }

void ChunkRepairs::distrust(ChunkHandle handle, std::string reason) {
  Result<Chunk*> found = chunks_.held(handle);
  if (!found || (*found)->distrusted) return;
  Chunk* chunk = *found;
  chunk->distrusted = true;
  chunks_.damage(chunk, 0, std::move(reason));
  if (core_.broken) return;
  MutationJournal::Appended appended = core_.journal.append(DistrustRecord{handle});
  chunk->lsn = appended.lsn;
  chunks_.dirty().insert(handle);
}

Task<> ChunkRepairs::repair_files(ChunkHandle handle) { return detached(core_.tasks, repair_files_now(handle)); }

Task<> ChunkRepairs::repair_files_now(ChunkHandle handle) {
  co_await core_.usable();
  Chunk* chunk = co_await chunks_.held(handle);
  const ChunkUse use(chunk);
  if (core_.files.find(handle) && !co_await core_.disk.exists(data_path(handle))) {
    const Semaphore::Held turn = co_await chunk->activity->gate.take(1);
    co_await drained(chunk);
    co_await chunks_.staying(handle);
    co_await renew_data_file(&core_, handle);
  }
  if (!chunk->loaded) co_return;
  const Result<> intact = co_await verify_meta(chunk).outcome();
  if (intact || intact.error().code == Code::overloaded || chunk->leaving || chunk->damaged) co_return;
  co_await core_.usable();
  chunk->lsn = core_.journal.append(RepairRecord{handle}).lsn;
  chunks_.dirty().insert(handle);
  co_await checkpoints_.write_meta(handle);
  Result<> named = co_await core_.disk.sync_directory(chunk_folder(handle)).outcome();
  if (!named) core_.break_down(named.error());
  co_await std::move(named);
  log::warn("file_repaired", {{"file", meta_path(handle)}, {"why", intact.error().text()}});
}

Task<> ChunkRepairs::verify_meta(Chunk* chunk) {
  const Lsn written = chunk->meta_lsn;
  const Bytes bytes = co_await read_small(core_.disk, meta_path(chunk->handle), kMetaSizeMax, SmallRead::stored);
  if (written == 0 && bytes.empty()) co_return;
  const ChunkMeta meta = co_await decode_meta(bytes, chunk->handle);
  if (meta.lsn < written) co_await fail(Code::corrupt, "it is outdated");
}

Task<> ChunkRepairs::doubt_all() {
  constexpr std::size_t kAtOnce = 4096;
  std::size_t looked = kAtOnce;
  for (ChunkHandle at; looked == kAtOnce;) {
    co_await core_.usable();
    const std::vector<ChunkHandle> handles = chunks_.handles(at, kAtOnce);
    looked = handles.size();
    const Lsn before = core_.journal.last();
    for (const ChunkHandle handle : handles) {
      at = handle;
      Chunk* chunk = chunks_.look_up(handle);
      // A chunk that is in doubt already may lack its record, if an earlier call has failed.
      if (chunk->version.value != 0) chunks_.suspect(chunk);
    }
    Result<> synced = co_await core_.journal.sync_all_after(before).outcome();
    if (core_.journal.broken()) core_.break_down(*core_.journal.broken());
    co_await std::move(synced);
  }
  checkpoints_.checkpoint_if_due();
}

Task<bool> ChunkRepairs::may_lack_synced_bytes() { return had_journal_damage(&core_.disk); }

Task<> ChunkRepairs::review_doubts() {
  constexpr std::size_t kAtOnce = 4096;
  if (!co_await may_lack_synced_bytes()) co_return;
  for (auto page = chunks_.page({}, kAtOnce); !page.empty(); page = chunks_.page(page.back().handle, kAtOnce)) {
    if (std::ranges::any_of(page, &ChunkInfo::suspect)) co_return;
    co_await core_.executor.sleep(1ms);
  }
  co_await forget_journal_damage(&core_.disk);
}

Task<> ChunkRepairs::repair_block_now(ChunkHandle handle, std::uint32_t block, Bytes bytes) {
  co_await core_.usable();
  co_await chunks_.staying(handle);
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  Activity& activity = *chunk->activity;
  // Wait for the running mutations and keep new ones out.
  Semaphore::Held turn = co_await activity.gate.take(1);
  co_await drained(chunk);
  co_await chunks_.load(chunk);
  const bool fits = block < chunk->checksums.size() && bytes.size() == bytes_in_block(chunk->length, block) &&
                    crc32c(bytes.data(), bytes.size()) == chunk->checksums[block];
  if (!fits) co_await fail(Code::conflict, "chunk {} block {}: the bytes do not match its checksum", handle, block);
  std::shared_ptr<File> file = co_await core_.files.open(handle, true);
  // Readers that see this read the block again.
  activity.overwriting = true;
  ++activity.overwrites;
  Result<> written = co_await file->write(std::uint64_t{block} * kBlockSize, std::move(bytes)).outcome();
  activity.overwriting = false;
  co_await std::move(written);
  Result<> synced = co_await file->sync().outcome();
  if (!synced) co_await core_.break_down_at(handle, synced.error());
  co_await std::move(synced);
}

Task<bool> ChunkRepairs::settle_damage_now(ChunkHandle handle) {
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  const std::uint64_t damages = chunk->damages;
  BlocksSeen seen = co_await reads_.verify(handle, ReadFrom::disk);
  co_await core_.usable();
  // Damage that was found meanwhile may be in a block that had been read before.
  if (!seen.bad.empty() || chunk->damages != damages || !chunk->damaged || chunk->distrusted) co_return false;
  chunk->damaged = false;
  // If a crash loses this record, the chunk is only checked once more.
  MutationJournal::Appended appended = core_.journal.append(RepairRecord{handle});
  chunk->lsn = appended.lsn;
  chunks_.dirty().insert(handle);
  co_return true;
}

}  // namespace gfs::chunkserver
