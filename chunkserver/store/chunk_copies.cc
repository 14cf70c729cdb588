#include "chunkserver/store/chunk_copies.h"

#include <algorithm>
#include <map>

#include "base/check.h"
#include "base/encoding/crc32c.h"
#include "base/encoding/hash64.h"
#include "base/log.h"
#include "base/scope_exit.h"
#include "chunkserver/store/chunk_use.h"
#include "chunkserver/store/damaged_files.h"
#include "chunkserver/store/sparse_write.h"

namespace gfs::chunkserver {

namespace {

constexpr std::uint64_t kWrittenBackEvery = 1ull << 20;
constexpr std::uint32_t kAtOnce = kFragmentMax / kBlockSize;

bool same(const std::map<std::uint32_t, BlockAtHand>& blocks, std::uint32_t block, const BlockAtHand& wanted) {
  auto found = blocks.find(block);
  return found != blocks.end() && found->second == wanted;
}

Result<> check_install(const Chunk& chunk, Version promised, const CopyTarget& target) {
  const bus::ReplicaState& state = target.state;
  if (promised != chunk.fence || promised != chunk.promised || state.version > promised) {
    return fail(Code::stale_version, "chunk {}: a copy of version {} for {}, version {} is promised here", chunk.handle,
                state.version, promised, chunk.fence);
  }
  // A late order: the version may be active already. Installing the copy could undo mutations that this replica has
  // confirmed, or take it back to a version before the one it has adopted.
  const bool adopted = chunk.version == promised;
  const bool backwards = adopted && (chunk.serial.value > 0 || state.version < promised);
  if (backwards || (state.version == promised && state.serial.value > 0)) {
    return fail(Code::stale_version, "chunk {}: a late copy for version {}, which is held already", chunk.handle,
                promised);
  }
  const std::uint32_t digest = state_digest(state.length, state.sealed, target.checksums, target.records.digest());
  if (digest == state.digest) return {};
  return fail(Code::conflict, "chunk {}: the copy's digest is {:08x}, its source's {:08x}", chunk.handle, digest,
              state.digest);
}

// Returns for each block of the target whether it comes from the copy's file.
Result<std::vector<bool>> blocks_to_install(ChunkHandle handle, const Copy& copy, const CopyTarget& target) {
  std::vector<bool> copied(target.checksums.size());
  for (std::uint32_t block = 0; block < copied.size(); ++block) {
    const BlockAtHand wanted{target.checksums[block], bytes_in_block(target.state.length, block), target.hashes[block]};
    if (same(copy.own, block, wanted)) continue;
    copied[block] = same(copy.gathered, block, wanted);
    if (!copied[block] && !std::ranges::binary_search(target.lost, block))
      return fail(Code::conflict, "chunk {}: block {} of the copy is missing", handle, block);
  }
  return copied;
}

// A block that was gathered before must be replaced, even by a hole.
Task<std::uint64_t> write_blocks(std::shared_ptr<Copy> copy, std::uint32_t first, Bytes bytes,
                                 std::uint32_t written_zeros) {
  for (std::uint32_t i = 0; i < blocks_of(bytes.size()); ++i) {
    if ((written_zeros >> i & 1) != 0 || !is_zero_block(bytes, i)) {
      copy->written.set(first + i);
    } else if (copy->written[first + i]) {
      co_await copy->file->punch(std::uint64_t{first + i} * kBlockSize, bytes_in_block(bytes.size(), i));
    }
  }
  co_return co_await write_sparsely(copy->file, std::uint64_t{first} * kBlockSize, std::move(bytes), written_zeros);
}

}  // namespace

Task<std::vector<BlockAtHand>> ChunkCopies::begin_copy(ChunkHandle handle) {
  return detached(core_.tasks, begin_copy_now(handle));
}

Task<> ChunkCopies::copy_blocks(ChunkHandle handle, std::uint32_t first, Bytes bytes,
                                std::vector<std::uint32_t> checksums, std::uint32_t written_zeros) {
  return detached(core_.tasks, copy_blocks_now(handle, first, std::move(bytes), std::move(checksums), written_zeros));
}

Task<> ChunkCopies::install_copy(ChunkHandle handle, Version promised, CopyTarget target) {
  return detached(core_.tasks, install_copy_now(handle, promised, std::move(target)));
}

void ChunkCopies::drop_copy(ChunkHandle handle) {
  Chunk* found = chunks_.look_up(handle);
  if (found == nullptr || !found->copy) return;
  found->copy->dropped = true;
  core_.tasks.spawn(remove_copy(handle));
}

bool ChunkCopies::is_whole(const InstallRecord& install) {
  return !install.copied.empty() && std::ranges::all_of(install.copied, [](bool copied) { return copied; });
}

// Whether every block of the copy's file matches the record.
Task<bool> ChunkCopies::copy_verifies(std::shared_ptr<File> file, const InstallRecord* install) {
  const std::uint64_t size = co_await file->size();
  if (size != install->length) co_return false;
  const std::uint32_t blocks = blocks_of(install->length);
  for (std::uint32_t first = 0; first < blocks; first += kAtOnce) {
    Bytes bytes = co_await file->read(std::uint64_t{first} * kBlockSize, std::size_t{kAtOnce} * kBlockSize);
    for (std::uint32_t block = first; block < std::min(blocks, first + kAtOnce); ++block) {
      Bytes one = bytes.slice(std::uint64_t{block - first} * kBlockSize, kBlockSize);
      if (one.size() != bytes_in_block(install->length, block)) co_return false;
      if (crc32c(one.data(), one.size()) != install->checksums[block]) co_return false;
    }
  }
  co_return true;
}

// The copy's bytes are on the disk. Its new name must be on the disk before anything is written to it, so that a file
// that still has the old name after a power cut contains no later bytes.
Task<> ChunkCopies::put_copy_in_place(Chunk* chunk) {
  std::string copy = copy_path(chunk->handle);
  std::string data = data_path(chunk->handle);
  Result<> renamed = co_await core_.disk.rename(copy, data).outcome();
  // Even after an error it is not certain which file has the name.
  core_.files.replaced(chunk->handle);
  if (chunk->copy) chunk->copy->dropped = true;
  co_await std::move(renamed);
  co_await syncs_.sync_names(chunk);
}

// Also runs after a crash. A block that does not verify in the copy's file is not copied: its damage is found later.
Task<> ChunkCopies::bring_over(Chunk* chunk, std::shared_ptr<File> from, InstallRecord install) {
  const std::uint32_t blocks = blocks_of(install.length);
  const std::shared_ptr<File> file = co_await core_.files.open(chunk->handle, true);
  std::vector<bool> holes = co_await from->holes(kBlockSize);
  holes.resize(blocks);
  std::optional<std::uint32_t> bad;
  for (std::uint32_t first = 0; first < blocks;) {
    std::uint32_t end = first;
    while (end < blocks && end - first < kAtOnce && install.copied[end]) ++end;
    if (end == first) {
      ++first;
      continue;
    }
    const std::uint64_t offset = std::uint64_t{first} * kBlockSize;
    Bytes bytes =
        co_await from->read(offset, std::min<std::uint64_t>(install.length, std::uint64_t{end} * kBlockSize) - offset);
    for (std::uint32_t block = first; block < end; ++block) {
      const std::uint64_t at = std::uint64_t{block - first} * kBlockSize;
      Bytes one = bytes.slice(at, kBlockSize);
      const bool good = one.size() == bytes_in_block(install.length, block) &&
                        crc32c(one.data(), one.size()) == install.checksums[block];
      if (good && holes[block]) {
        co_await file->punch(offset + at, one.size());
      } else if (good) {
        co_await core_.put_bytes(chunk, offset + at, std::move(one));
      } else if (!bad) {
        bad = block;
      }
    }
    first = end;
  }
  co_await file->truncate(install.length);
  if (bad) co_await fail(Code::corrupt, "block {} in the copy's file does not match its checksum", *bad);
}

Task<std::vector<BlockAtHand>> ChunkCopies::begin_copy_now(ChunkHandle handle) {
  co_await core_.usable();
  co_await chunks_.staying(handle);
  if (!chunks_.contains(handle)) co_await core_.room_for(0);
  Chunk* chunk = chunks_.entry(handle);
  ChunkUse use(chunk);
  co_await open_copy(chunk);
  std::shared_ptr<Copy> copy = chunk->copy;
  Result<> loaded = co_await chunks_.load(chunk).outcome();  // without its checksums the chunk's own bytes are useless
  for (std::uint32_t first = 0; loaded && first < blocks_of(chunk->length); first += kAtOnce) {
    if (first > 0) co_await core_.executor.sleep(Duration::zero());  // as in verify()
    // A bad block is not reported as damage here: the chunk is being copied because it may have lost bytes.
    // Of a damaged chunk, blocks that are good in memory alone do not count.
    const ReadFrom from = chunk->damaged ? ReadFrom::disk : ReadFrom::memory;
    Result<ChunkReads::Seen> looked = co_await reads_.look_at(chunk, first, first + kAtOnce - 1, from).outcome();
    if (!looked) continue;
    for (std::uint32_t i = 0; i < looked->checksums.size(); ++i) {
      const std::uint32_t block = first + i;
      const bool current = block < chunk->checksums.size() && chunk->checksums[block] == looked->checksums[i];
      if (!current || std::ranges::binary_search(looked->bad, block)) continue;
      copy->own[block] = {looked->checksums[i], bytes_in_block(looked->length, block),
                          ChunkReads::hash_of(*looked, first, i)};
    }
  }
  std::vector<BlockAtHand> at_hand;
  for (const auto* blocks : {&copy->own, &copy->gathered}) {
    for (const auto& [block, here] : *blocks) {
      if (at_hand.size() <= block) at_hand.resize(block + 1);
      at_hand[block] = here;
    }
  }
  co_return at_hand;
}

// If a dropped copy is still being written, the next copy waits: both use the same file.
Task<> ChunkCopies::open_copy(Chunk* chunk) {
  Semaphore::Held turn = co_await chunk->activity->gate.take(1);
  if (chunk->copy && !chunk->copy->dropped) co_return;
  if (chunk->copy) co_await quiet(chunk->copy);
  std::string folder = chunk_folder(chunk->handle);
  co_await core_.disk.make_directories(folder);
  std::string path = copy_path(chunk->handle);
  auto copy = std::make_shared<Copy>();
  copy->file = co_await core_.disk.open(path, Disk::Mode::write);
  co_await copy->file->truncate(0);
  chunk->copy = std::move(copy);
}

Task<> ChunkCopies::copy_blocks_now(ChunkHandle handle, std::uint32_t first, Bytes bytes,
                                    std::vector<std::uint32_t> checksums, std::uint32_t written_zeros) {
  co_await core_.usable();
  Chunk* chunk = co_await chunks_.held(handle);
  std::shared_ptr<Copy> copy = chunk->copy;
  if (!copy || copy->dropped) co_await fail(Code::not_found, "chunk {}: no copy is in progress", handle);
  if (copy->installing) co_await fail(Code::conflict, "chunk {}: its copy is being installed", handle);
  const std::uint64_t size = bytes.size();
  const std::uint64_t offset = std::uint64_t{first} * kBlockSize;
  if (size == 0 || size > kFragmentMax || first >= kBlocks || offset > kChunkSize - size) {
    co_await fail(Code::invalid_argument, "chunk {}: {} bytes of a copy at block {}", handle, size, first);
  }
  co_await verify_wire(offset, bytes, checksums);
  co_await core_.room_for(size);
  for (std::uint32_t i = 0; i < checksums.size(); ++i) copy->gathered.erase(first + i);
  ++copy->writing;
  Result<std::uint64_t> written = co_await write_blocks(copy, first, bytes, written_zeros).outcome();
  // Regular write-back leaves little for the final sync, which mutations have to wait for.
  copy->unsynced += written.value_or(size);
  Result<> on_its_way;
  if (written && copy->unsynced >= kWrittenBackEvery) {
    copy->unsynced = 0;
    on_its_way = co_await copy->file->write_back().outcome();
    if (!on_its_way)
      core_.break_down(on_its_way.error());  // gathered bytes may be lost, and no later sync would report it
  }
  if (--copy->writing == 0) copy->quiet.tell();
  const std::uint64_t stored = co_await std::move(written);
  co_await std::move(on_its_way);
  core_.space.available -= std::min(core_.space.available, stored);
  for (std::uint32_t i = 0; i < checksums.size(); ++i) {
    const std::uint32_t has = bytes_in_block(offset + size, first + i);
    copy->gathered[first + i] = {checksums[i], has, hash64(bytes.data() + std::uint64_t{i} * kBlockSize, has)};
  }
}

Task<> ChunkCopies::install_copy_now(ChunkHandle handle, Version promised, CopyTarget target) {
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  const std::uint64_t length = target.state.length;
  if (length > kChunkSize || target.checksums.size() != blocks_of(length) ||
      target.hashes.size() != blocks_of(length)) {
    co_await fail(Code::invalid_argument, "chunk {}: a copy of {} bytes with {} checksums and {} hashes", handle,
                  length, target.checksums.size(), target.hashes.size());
  }
  Semaphore::Held turn = co_await chunk->activity->gate.take(1);
  co_await core_.usable();
  co_await drained(chunk);
  std::shared_ptr<Copy> copy = chunk->copy;
  if (!copy || copy->dropped) co_await fail(Code::conflict, "chunk {}: no copy is in progress", handle);
  co_await check_install(*chunk, promised, target);
  copy->installing = true;
  const ScopeExit installed([copy] { copy->installing = false; });
  co_await quiet(copy);  // running writes must not change a block after it is checked below
  if (target.state.suspect && chunk->suspect) co_await check_no_unknown_bytes(chunk, length);

  InstallRecord install;
  install.handle = handle;
  install.length = length;
  install.copied = co_await blocks_to_install(handle, *copy, target);
  const std::uint64_t moved = co_await prepare_install(chunk, &install);
  install.version = target.state.version;
  install.serial = target.state.serial;
  if (target.state.version == promised) install.primary = chunk->promised_to;
  install.sealed = target.state.sealed;
  install.checksums = std::move(target.checksums);
  const Lsn lsn = co_await replace_replica(chunk, &install, std::move(target.records), std::move(target.lost));
  checkpoints_.note_written(moved);
  // The copy's file is needed until the record that the data file has its blocks is on the disk.
  co_await syncs_.sync_journal(chunk, lsn);
  if (is_whole(install)) {
    chunk->copy.reset();
  } else {
    chunk->copy->dropped = true;
    turn.release();
    (void)co_await remove_copy(handle).outcome();  // a file that stays is removed at the next start
  }
  checkpoints_.checkpoint_if_due();
}

Task<std::uint64_t> ChunkCopies::prepare_install(Chunk* chunk, const InstallRecord* install) {
  const std::shared_ptr<Copy> copy = chunk->copy;
  const bool whole = is_whole(*install);
  std::uint64_t moved = 0, copied_end = 0;
  for (std::uint32_t block = 0; !whole && block < install->copied.size(); ++block) {
    if (!install->copied[block]) continue;
    moved += bytes_in_block(install->length, block);
    copied_end = std::uint64_t{block} * kBlockSize + bytes_in_block(install->length, block);
  }
  if (whole) {
    // Blocks gathered from a longer state are useless.
    copy->gathered.erase(copy->gathered.lower_bound(blocks_of(install->length)), copy->gathered.end());
    co_await copy->file->truncate(install->length);
  } else if (moved > 0 && co_await copy->file->size() < copied_end) {
    co_await copy->file->truncate(copied_end);  // it ends in a hole
  }
  co_await core_.room_for(moved);
  // The blocks that stay must not depend on earlier records, which this one makes void.
  if (chunk->committed_lsn > chunk->data_synced_lsn && chunk->length > 0) co_await syncs_.sync_data(chunk);
  if (whole || moved > 0) co_await sync_copy(chunk);
  co_return moved;
}

Task<Lsn> ChunkCopies::replace_replica(Chunk* chunk, InstallRecord* install, AppendRecords records,
                                       std::vector<std::uint32_t> lost) {
  Activity& activity = *chunk->activity;
  const ChunkHandle handle = chunk->handle;
  const std::shared_ptr<Copy> copy = chunk->copy;
  const Bytes encoded = Bytes::of(records.encode());
  install->previous = chunk->committed_lsn;
  install->records_size = static_cast<std::uint32_t>(encoded.size());
  syncs_.repeat_failed_durable_record(chunk);
  CHECK(activity.in_flight.empty() && copy->writing == 0, "nothing else writes to a replica while it is replaced");
  CHECK(install->copied.size() == blocks_of(install->length) && install->checksums.size() == install->copied.size(),
        "a copy accounts for each of its blocks");
  MutationJournal::Appended appended = core_.journal.append(*install, encoded);
  chunk->lsn = appended.lsn;
  // In the same batch: otherwise a crash could leave a damaged replica that counts as sound.
  if (!lost.empty()) chunk->lsn = core_.journal.append(DamageRecord{handle}).lsn;
  chunks_.dirty().insert(handle);  // the next checkpoint waits until the copy has taken effect
  co_await std::move(appended.written);
  activity.overwriting = true;
  ++activity.overwrites;
  Result<> done = co_await syncs_.sync_journal(chunk, chunk->lsn).outcome();
  if (!done) {
    activity.overwriting = false;
    co_await std::move(done);
  }
  const bool whole = is_whole(*install);
  done =
      whole ? co_await put_copy_in_place(chunk).outcome() : co_await bring_over(chunk, copy->file, *install).outcome();
  if (!done && !whole && done.error().code == Code::io_error && co_await renew_data_file(&core_, handle).outcome())
    done = co_await bring_over(chunk, copy->file, *install).outcome();
  if (done) done = co_await syncs_.sync_data_file(chunk, appended.lsn).outcome();
  chunks_.commit_install(chunk, *install, std::move(records), appended.lsn);
  if (!lost.empty()) chunks_.damage(chunk, lost.front(), "no replica had an intact copy of it");
  activity.tail_garbage = !done;
  activity.plan_serial = chunk->serial;
  activity.plan_lsn = appended.lsn;
  if (!done) chunks_.suspect(chunk);  // the journal says that it is the target, but some of its bytes are missing
  activity.overwriting = false;
  if (!done) {
    co_await fail(Code::io_error, "chunk {}: its copied blocks could not be written: {}", handle, done.error().message);
  }
  chunk->durable_length = install->length;
  co_return appended.lsn;
}

Task<std::uint64_t> ChunkCopies::unverified_length(ChunkHandle handle) {
  if (!co_await had_journal_damage(&core_.disk)) co_return 0;
  Chunk* chunk = co_await chunks_.held(handle);
  const ChunkUse use(chunk);
  const Result<std::shared_ptr<File>> file = co_await core_.files.open(handle, false).outcome();
  if (!file || chunk->activity->tail_garbage) co_return 0;
  const std::uint64_t size = co_await (*file)->size();
  co_return size > chunk->length ? size : 0;
}

// Bytes beyond the chunk's length were described by journal records that are lost. They may have been synced, and a
// source in doubt does not prove otherwise.
Task<> ChunkCopies::check_no_unknown_bytes(Chunk* chunk, std::uint64_t length) {
  const std::uint64_t size = co_await unverified_length(chunk->handle);
  if (size <= length) co_return;
  co_await fail(Code::corrupt,
                "{} has {} bytes, of which the damaged journal describes only {}; it may be the last copy",
                data_path(chunk->handle), size, chunk->length);
}

// Syncs the copy's file and its name.
Task<> ChunkCopies::sync_copy(Chunk* chunk) {
  std::shared_ptr<Copy> copy = chunk->copy;
  co_await quiet(copy);
  Result<> synced = co_await copy->file->sync().outcome();
  if (!synced) {
    core_.break_down(synced.error());
    co_await fail(std::move(synced).error());
  }
  co_await syncs_.sync_names(chunk);
}

// Does nothing if another copy has begun meanwhile, which uses the same file.
Task<> ChunkCopies::remove_copy(ChunkHandle handle) {
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  Semaphore::Held turn = co_await chunk->activity->gate.take(1);
  if (!chunk->copy || !chunk->copy->dropped) co_return;
  co_await quiet(chunk->copy);
  std::string path = copy_path(handle);
  Result<> removed = co_await core_.disk.remove(path).outcome();
  if (!removed) log::warn("copy_not_removed", {{"path", path}, {"reason", removed.error().text()}});
  chunk->copy.reset();
}

Task<> ChunkCopies::quiet(std::shared_ptr<Copy> copy) {
  while (copy->writing > 0) co_await copy->quiet.wait();
}

}  // namespace gfs::chunkserver
