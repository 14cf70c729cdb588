#include "chunkserver/store/chunk_arrivals.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/mutant.h"
#include "chunkserver/store/sparse_write.h"

namespace gfs::chunkserver {

Task<std::shared_ptr<Arrival>> ChunkArrivals::begin(ChunkHandle handle) {
  return detached(core_.tasks, begin_now(handle));
}

Task<> ChunkArrivals::write(std::shared_ptr<Arrival> arrival, std::uint64_t offset, Bytes bytes,
                            std::uint32_t written_zeros) {
  return detached(core_.tasks, write_now(std::move(arrival), offset, std::move(bytes), written_zeros));
}

Task<> ChunkArrivals::commit(std::shared_ptr<Arrival> arrival, ChunkMeta meta) {
  return detached(core_.tasks, commit_now(std::move(arrival), std::move(meta)));
}

void ChunkArrivals::take_over(const Chunk& source, const EvictedAppends& evicted) {
  Chunk* chunk = chunks_.look_up(source.handle);
  chunk->superseded = false;
  chunk->current = source.current;
  chunk->skipped = source.skipped;
  chunk->fence = source.fence;
  chunk->fenced_primary = source.fenced_primary;
  core_.evicted.copy_from(evicted, source.handle);
}

void ChunkArrivals::drop(std::shared_ptr<Arrival> arrival) { core_.tasks.spawn(drop_now(std::move(arrival))); }

Task<std::shared_ptr<Arrival>> ChunkArrivals::begin_now(ChunkHandle handle) {
  co_await core_.usable();
  co_await check_no_files(handle);
  // This record says nothing. It only takes a number.
  MutationJournal::Appended appended = core_.journal.append(DurableRecord{handle, 0});
  co_await std::move(appended.written);
  const Quarantined name{.handle = handle, .version = {}, .lsn = appended.lsn, .since = kMovedAway};
  auto arrival = std::make_shared<Arrival>();
  arrival->handle = handle;
  arrival->lsn = name.lsn;
  arrival->path = name.path() + ".data";
  arrival->file = co_await core_.disk.open(arrival->path, Disk::Mode::create_new);
  co_return arrival;
}

Task<> ChunkArrivals::write_now(std::shared_ptr<Arrival> arrival, std::uint64_t offset, Bytes bytes,
                                std::uint32_t written_zeros) {
  co_await core_.usable();
  co_await core_.room_for(bytes.size());
  const std::uint64_t written = co_await write_sparsely(arrival->file, offset, std::move(bytes), written_zeros);
  core_.space.available -= std::min(core_.space.available, written);
  co_await arrival->file->write_back();  // this leaves little for the sync, which mutations have to wait for
}

Task<> ChunkArrivals::commit_now(std::shared_ptr<Arrival> arrival, ChunkMeta meta) {
  const ChunkHandle handle = arrival->handle;
  meta.lsn = arrival->lsn;
  co_await core_.usable();
  co_await arrival->file->truncate(meta.length);
  if (!MUTANT("moved_chunk_not_synced")) co_await arrival->file->sync();
  arrival->file.reset();
  co_await check_no_files(handle);
  chunks_.forget_nothing(handle);
  if (chunks_.contains(handle)) co_await fail(Code::conflict, "chunk {}: the other disk has it already", handle);
  chunks_.entry(handle)->leaving = true;  // keeps other operations away from the files
  Result<> placed = co_await put_in_place(arrival.get(), &meta).outcome();
  if (!placed) (void)co_await undo(arrival.get()).outcome();
  chunks_.remove(handle);
  co_await std::move(placed);
  core_.files.replaced(handle);
  chunks_.add({meta, !meta.records.empty()});
  Chunk* chunk = chunks_.look_up(handle);
  chunk->superseded = true;
  chunk->checksums = std::move(meta.checksums);
  chunk->records = std::move(meta.records);
  chunks_.note_loaded(chunk);
}

// Files that the registry does not know are those of a replica with damaged metadata, which an operator may want.
Task<> ChunkArrivals::check_no_files(ChunkHandle handle) {
  for (const std::string& path : {meta_path(handle), data_path(handle)}) {
    if (co_await core_.disk.exists(path)) co_await fail(Code::conflict, "{} exists on the other disk", path);
  }
}

Task<> ChunkArrivals::put_in_place(Arrival* arrival, const ChunkMeta* meta) {
  const ChunkHandle handle = arrival->handle;
  const std::string folder = chunk_folder(handle), target = meta_path(handle), temporary = target + ".tmp";
  co_await core_.usable();
  co_await core_.disk.make_directories(folder);
  {
    const std::shared_ptr<File> file = co_await core_.disk.open(temporary, Disk::Mode::write);
    const Bytes bytes = Bytes::of(encode_meta(*meta));
    co_await file->write(0, bytes);
    co_await file->truncate(bytes.size());
    co_await file->sync();
  }
  co_await quarantine_.sync_folders("chunks");  // the names of the chunk's folder and of the data file
  std::vector<ChunkHandle> coming{handle};      // the index may have its state from an earlier stay
  co_await checkpoints_.strike(std::move(coming));
  co_await core_.usable();
  arrival->is_needed = true;
  co_await quarantine_.move(temporary, target, folder);
  co_await quarantine_.move(arrival->path, data_path(handle), folder);
}

// The metadata file goes first, durably: without its data file it would be a damaged replica.
Task<> ChunkArrivals::undo(Arrival* arrival) {
  const ChunkHandle handle = arrival->handle;
  co_await core_.usable();
  co_await remove_if_there(core_.disk, meta_path(handle) + ".tmp");
  if (!arrival->is_needed) co_return;
  co_await remove_if_there(core_.disk, meta_path(handle));
  co_await quarantine_.sync_folders(chunk_folder(handle));
  arrival->is_needed = false;
  co_await remove_if_there(core_.disk, data_path(handle));
}

Task<> ChunkArrivals::drop_now(std::shared_ptr<Arrival> arrival) {
  if (arrival->is_needed) co_return;
  arrival->file.reset();
  co_await core_.usable();
  co_await remove_if_there(core_.disk, arrival->path);
}

}  // namespace gfs::chunkserver
