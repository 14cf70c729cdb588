#include "chunkserver/store/chunk_departures.h"

#include <utility>

#include "base/check.h"
#include "chunkserver/store/damaged_files.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kPurgedAfterMove = 64;

}  // namespace

bool ChunkDepartures::is_idle(ChunkHandle handle) const {
  const std::optional<ChunkInfo> held = chunks_.find(handle);
  if (!held || held->damaged || held->suspect || held->superseded) return false;
  const auto warm = chunks_.warm().find(handle);
  if (warm == chunks_.warm().end()) return true;
  const Chunk& chunk = *warm->second;
  return (!chunk.activity || chunk.activity->users == 0) && !chunk.copy && chunk.lsn <= chunk.mark_after;
}

Task<std::shared_ptr<Departure>> ChunkDepartures::begin(ChunkHandle handle) {
  return detached(core_.tasks, begin_now(handle));
}

Task<Bytes> ChunkDepartures::read(std::shared_ptr<Departure> departure, std::uint64_t offset) {
  return detached(core_.tasks, read_now(std::move(departure), offset));
}

Task<ChunkMeta> ChunkDepartures::freeze(std::shared_ptr<Departure> departure) {
  return detached(core_.tasks, freeze_now(std::move(departure)));
}

Task<> ChunkDepartures::leave(std::shared_ptr<Departure> departure) {
  return detached(core_.tasks, leave_now(std::move(departure)));
}

Task<std::shared_ptr<Departure>> ChunkDepartures::begin_now(ChunkHandle handle) {
  co_await core_.usable();
  Chunk* chunk = co_await chunks_.held(handle);
  auto departure = std::make_shared<Departure>(chunk);
  const Semaphore::Held turn = co_await chunk->activity->gate.take(1);
  co_await drained(chunk);
  co_await chunks_.load(chunk);
  departure->committed = chunk->committed_lsn;
  departure->overwrites = chunk->activity->overwrites;
  co_await check_may_leave(departure.get());
  co_return departure;
}

Task<Bytes> ChunkDepartures::read_now(std::shared_ptr<Departure> departure, std::uint64_t offset) {
  co_await check_unchanged(*departure);
  Chunk* chunk = departure->chunk;
  const auto first = static_cast<std::uint32_t>(offset / kBlockSize);
  const auto last = static_cast<std::uint32_t>((offset + kFragmentMax - 1) / kBlockSize);
  ChunkReads::Verified blocks = co_await reads_.verified_blocks(chunk, first, last, chunk->length, ReadFrom::direct);
  co_return std::move(blocks.bytes);
}

Task<ChunkMeta> ChunkDepartures::freeze_now(std::shared_ptr<Departure> departure) {
  Chunk* chunk = departure->chunk;
  departure->meta = co_await chunk->activity->meta.take(1);  // in the order in which a checkpoint takes them
  departure->gate = co_await chunk->activity->gate.take(1);
  co_await drained(chunk);
  co_await check_may_leave(departure.get());
  ChunkMeta meta = state_of(*chunk);
  meta.checksums = chunk->checksums;
  meta.records = chunk->records;
  co_return meta;
}

// The new name is synced first: a file with both names is still held, but one with neither would leak its data file.
Task<> ChunkDepartures::leave_now(std::shared_ptr<Departure> departure) {
  co_await core_.usable();
  Chunk* chunk = departure->chunk;
  const Quarantined entry{.handle = chunk->handle,
                          .version = chunk->version,
                          .lsn = chunk->lsn,
                          .since = kMovedAway,
                          .why = Garbage::stale};
  const std::string folder = chunk_folder(chunk->handle);
  co_await core_.disk.make_directories(folder);
  co_await name_in_quarantine(entry);
  for (const std::string& changed : {kQuarantineFolder, folder}) {
    Result<> synced = co_await core_.disk.sync_directory(changed).outcome();
    if (!synced) core_.break_down(synced.error());
    co_await std::move(synced);
  }
  chunk->leaving = true;
  departure->thaw();
  core_.tasks.spawn(clean_up(std::move(departure), entry));
}

// Only the name counts. A chunk that is only in the journal has no metadata file, and a full disk may not create one.
Task<> ChunkDepartures::name_in_quarantine(Quarantined entry) {
  const std::string meta = meta_path(entry.handle), target = entry.path() + ".meta";
  if (co_await core_.disk.exists(meta)) co_return co_await core_.disk.rename(meta, target);
  const Result<std::shared_ptr<File>> created = co_await core_.disk.open(target, Disk::Mode::write).outcome();
  if (created) co_return;
  if (created.error().code != Code::no_space) co_await fail(created.error());
  co_await core_.disk.rename(data_path(entry.handle), target);
}

Result<> ChunkDepartures::check_unchanged(const Departure& departure) const {
  if (Result<> usable = core_.usable(); !usable) return usable;
  const Chunk& chunk = *departure.chunk;
  if (chunk.damaged) return fail(Code::corrupt, "chunk {}: it is damaged here", chunk.handle);
  const bool same = chunk.committed_lsn == departure.committed && chunk.activity->overwrites == departure.overwrites;
  if (!same || chunk.leaving || chunk.superseded || chunk.copy || chunk.promised.value == 0)
    return fail(Code::conflict, "chunk {}: it is in use", chunk.handle);
  return {};
}

// Only this disk knows that a replica in doubt may lack synced bytes, or that its data file has unverified ones.
Task<> ChunkDepartures::check_may_leave(const Departure* departure) {
  const Chunk& chunk = *departure->chunk;
  if (chunk.suspect && co_await had_journal_damage(&core_.disk))
    co_await fail(Code::suspect, "chunk {}: the journal of its disk was damaged", chunk.handle);
  co_await check_unchanged(*departure);
}

// If a step fails, a later purge or start removes the rest.
Task<> ChunkDepartures::clean_up(std::shared_ptr<Departure> departure, Quarantined entry) {
  const ChunkHandle handle = entry.handle;
  do {
    co_await core_.executor.sleep(5ms);
    co_await core_.usable();
  } while (departure->chunk->activity->users > 1 || departure.use_count() > 1);
  CHECK(departure->chunk->superseded, "a replica's data file is removed only after another disk has taken it over");
  const std::string data = data_path(handle);
  core_.files.replaced(handle);
  Result<> removed = co_await remove_if_there(core_.disk, data).outcome();
  if (removed) removed = co_await quarantine_.sync_folders(chunk_folder(handle)).outcome();
  departure.reset();
  chunks_.remove(handle);
  chunks_.dirty().erase(handle);
  core_.evicted.forget(handle);
  co_await std::move(removed);  // the name in quarantine must stay, so that the next start finds the data file
  {
    const std::shared_ptr<File> name = co_await core_.disk.open(entry.path() + ".meta", Disk::Mode::write);
    co_await name->truncate(0);  // it may be the data file, and the purge needs space for a checkpoint
  }
  core_.quarantine.add(entry);
  co_await core_.measure_space();
  (void)co_await quarantine_.purge(kMovedAway + 1, kPurgedAfterMove);
}

}  // namespace gfs::chunkserver
