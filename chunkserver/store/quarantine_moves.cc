#include "chunkserver/store/quarantine_moves.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/scope_exit.h"
#include "chunkserver/store/chunk_use.h"
#include "chunkserver/store/sparse_write.h"

namespace gfs::chunkserver {

Task<> QuarantineMoves::quarantine(ChunkHandle handle, Version version, Version fence, Garbage why, WallMs now) {
  return detached(core_.tasks, quarantine_now(handle, version, fence, why, now));
}

Task<ChunkInfo> QuarantineMoves::restore(ChunkHandle handle, Version at_least) {
  return detached(core_.tasks, restore_now(handle, at_least));
}

Task<Purged> QuarantineMoves::purge(WallMs before, std::size_t limit, std::uint64_t enough, WallMs from) {
  return detached(core_.tasks, purge_now(before, limit, enough, from));
}

Task<> QuarantineMoves::move(std::string source, std::string target, std::string folder) {
  co_await core_.disk.rename(std::move(source), std::move(target));
  co_await sync_folders(std::move(folder));
}

Task<> QuarantineMoves::sync_folders(std::string folder) {
  Result<> synced = co_await core_.disk.sync_directory(std::move(folder)).outcome();
  if (synced) synced = co_await core_.disk.sync_directory(kQuarantineFolder).outcome();
  if (synced) co_return;
  core_.break_down(synced.error());
  co_await fail(std::move(synced).error());
}

Task<> QuarantineMoves::quarantine_now(ChunkHandle handle, Version version, Version fence, Garbage why, WallMs now) {
  co_await core_.usable();
  std::unique_ptr<Chunk> gone;  // declared first: the objects below refer to it
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  co_await may_leave(*chunk, version, fence);
  Result<> saved;
  if (chunk->dirty()) saved = co_await checkpoints_.write_meta(handle).outcome();
  // A disk without room for the metadata would never get rid of its garbage. It purges its quarantine at once anyway.
  const bool is_full = !saved && saved.error().code == Code::no_space;
  if (!is_full) co_await std::move(saved);
  Semaphore::Held turn = co_await chunk->activity->gate.take(1);
  co_await core_.usable();
  co_await drained(chunk);
  co_await may_leave(*chunk, version, fence);
  // If the metadata file is lost, the files go into quarantine as they are.
  bool changed = chunk->dirty() && !is_full;
  if (changed) {
    const Result<> loaded = co_await chunks_.load(chunk).outcome();
    changed = loaded || loaded.error().code == Code::overloaded;
  }
  if (changed || chunk->activity->users > 1) co_await fail(Code::conflict, "chunk {}: it is in use", handle);
  CHECK(chunk->activity->in_flight.empty() && !chunk->copy, "nothing writes to a replica that goes into quarantine");
  chunk->leaving = true;  // no other operation gets the chunk meanwhile
  const ScopeExit left([chunk] { chunk->leaving = false; });
  core_.files.close(handle);
  const std::uint64_t stored = co_await stored_size(&core_.disk, data_path(handle), chunk->length);
  const Quarantined entry{.handle = handle,
                          .version = chunk->version,
                          .lsn = core_.journal.last(),
                          .since = now,
                          .why = why,
                          .bytes = stored};
  std::string target = entry.path();
  if (is_full && chunk->dirty()) co_await stand_in(meta_path(handle));
  co_await put_away(handle, target);
  gone = chunks_.remove(handle);
  chunks_.dirty().erase(handle);
  core_.quarantine.add(entry);
  log::info("chunk_quarantined", {{"chunk", handle},
                                  {"version", entry.version},
                                  {"bytes", entry.bytes},
                                  {"why", why == Garbage::orphan ? "orphan" : "stale"}});
}

Result<> QuarantineMoves::may_leave(const Chunk& chunk, Version version, Version fence) const {
  if (chunk.version.value == 0) return fail(Code::not_found, "chunk {}: not held here", chunk.handle);
  const bool newer = chunk.version != version || chunk.fence > std::max(version, fence);
  if (newer && !MUTANT("collect_any_version")) {
    return fail(Code::stale_version,
                "chunk {} version {} should go into quarantine, but version {} is held here, {} promised", chunk.handle,
                version, chunk.version, chunk.fence);
  }
  if (chunk.leaving) return fail(Code::conflict, "chunk {}: it is leaving this disk", chunk.handle);
  if (chunk.copy) return fail(Code::conflict, "chunk {}: it is being copied here", chunk.handle);
  return {};
}

Task<> QuarantineMoves::put_away(ChunkHandle handle, std::string target) {
  std::string data = data_path(handle);
  std::string meta = meta_path(handle);
  std::string folder = chunk_folder(handle);
  std::string data_target = target + ".data";
  const bool has_meta = co_await core_.disk.exists(meta);
  if (!has_meta) co_await stand_in(meta);
  // Recovery removes a data file in quarantine unless it finds the metadata file, whose name may be new.
  Result<> named = co_await core_.disk.sync_directory(folder).outcome();
  if (!named) core_.break_down(named.error());
  co_await std::move(named);
  const bool has_data = co_await core_.disk.exists(data);
  if (has_data) co_await move(data, data_target, folder);
  Result<> moved = co_await move(std::move(meta), target + ".meta", folder).outcome();
  if (moved) co_return;
  // The replica stays here, so the data file has to come back.
  Result<> back;
  if (has_data) back = co_await move(data_target, data, folder).outcome();
  if (!back) log::error("quarantine_half_done", {{"chunk", handle}, {"reason", back.error().text()}});
  co_await std::move(moved);
}

// Creates an empty metadata file in place of a lost or outdated one. The replica can go into quarantine with it;
// restore() will fail.
Task<> QuarantineMoves::stand_in(std::string path) {
  std::shared_ptr<File> file = co_await core_.disk.open(path, Disk::Mode::write);
  co_await file->truncate(0);
  co_await file->sync();
}

Task<ChunkInfo> QuarantineMoves::restore_now(ChunkHandle handle, Version at_least) {
  co_await core_.usable();
  Semaphore::Held turn = co_await moving_back_.take(1);
  const std::optional<Quarantined> last = core_.quarantine.newest(handle);
  if (!last || last->since == kMovedAway)
    co_await fail(Code::not_found, "chunk {}: it is not in quarantine here", handle);
  if (last->version < at_least) {
    co_await fail(Code::refused, "chunk {}: version {} is in quarantine, and version {} has been acknowledged since",
                  handle, last->version, at_least);
  }
  if (const Chunk* there = chunks_.look_up(handle)) {
    const Chunk& chunk = *there;
    if (chunk.known() || chunk.activity || chunk.copy || chunk.leaving) {
      co_await fail(Code::already_exists, "chunk {}: version {} is held here, {} promised", handle, chunk.version,
                    chunk.fence);
    }
    chunks_.remove(handle);
  }
  // Keeps the entry occupied, because an order for this chunk may arrive meanwhile.
  chunks_.entry(handle)->leaving = true;
  Result<ChunkMeta> meta = co_await take_back(*last).outcome();
  chunks_.remove(handle);
  ChunkMeta back = co_await std::move(meta);
  chunks_.add({back, !back.records.empty()});
  core_.quarantine.remove(*last);
  log::info("chunk_restored", {{"chunk", handle}, {"version", back.version}, {"bytes", last->bytes}});
  co_return chunks_.info_of(*chunks_.look_up(handle));
}

Task<ChunkMeta> QuarantineMoves::take_back(Quarantined entry) {
  const ChunkHandle handle = entry.handle;
  std::string source = entry.path();
  std::string meta_source = source + ".meta";
  std::string data_source = source + ".data";
  std::string meta_target = meta_path(handle);
  std::string data_target = data_path(handle);
  const bool taken = co_await core_.disk.exists(meta_target);
  if (taken)
    co_await fail(Code::already_exists, "chunk {}: {} exists and is damaged: move it away", handle, meta_target);
  std::shared_ptr<File> file = co_await core_.disk.open(meta_source, Disk::Mode::read);
  Bytes bytes = co_await file->read(0, kMetaSizeMax + 1);
  file.reset();
  ChunkMeta meta = co_await decode_meta(bytes, handle);
  const bool has_data = co_await core_.disk.exists(data_source);
  if (!has_data && meta.length > 0 && !meta.damaged) {
    co_await fail(Code::corrupt, "chunk {}: {} is missing", handle, data_source);
  }
  std::string folder = chunk_folder(handle);
  co_await core_.disk.make_directories(folder);
  // Left by a chunk whose metadata file was lost. It is kept under another name.
  const bool stray = co_await core_.disk.exists(data_target);
  if (stray) co_await move(data_target, data_target + ".stray", folder);
  if (has_data) co_await move(data_source, data_target, folder);
  Result<> synced = co_await core_.disk.sync_directory("chunks").outcome();
  if (!synced) {
    core_.break_down(synced.error());
    co_await fail(std::move(synced).error());
  }
  std::vector<ChunkHandle> coming{handle};  // the index may have an old state of this chunk
  Result<> moved = co_await checkpoints_.strike(std::move(coming)).outcome();
  if (moved) moved = co_await move(meta_source, meta_target, folder).outcome();
  if (!moved) {
    if (has_data) (void)co_await move(data_target, data_source, folder).outcome();
    co_await std::move(moved);
  }
  co_return meta;
}

Task<Purged> QuarantineMoves::purge_now(WallMs before, std::size_t limit, std::uint64_t enough, WallMs from) {
  co_await core_.usable();
  Semaphore::Held turn = co_await moving_back_.take(1);
  std::vector<Quarantined> due = core_.quarantine.older_than(before, limit, from);
  std::uint64_t sum = 0;
  due.erase(std::ranges::find_if(
                due, [&](const Quarantined& entry) { return std::exchange(sum, sum + entry.bytes) >= enough; }),
            due.end());
  const bool remembered =
      std::ranges::any_of(due, [this](const Quarantined& entry) { return entry.lsn > checkpoints_.through(); });
  Result<> written;
  if (remembered) written = co_await checkpoints_.checkpoint_now().outcome();
  if (!written && written.error().code == Code::no_space) {
    PROBE("a full disk was emptied before its checkpoint");
    co_await empty_files(due);
    written = co_await checkpoints_.checkpoint_now().outcome();
  }
  co_await std::move(written);
  Purged purged;
  for (const Quarantined& entry : due) {
    co_await core_.purge(entry);
    ++purged.chunks;
    purged.bytes += entry.bytes;
    log::info("chunk_purged", {{"chunk", entry.handle}, {"version", entry.version}, {"bytes", entry.bytes}});
  }
  if (purged.chunks > 0) co_await sync_folders("chunks");
  co_return purged;
}

// What stays is a replica in quarantine that cannot be restored.
Task<> QuarantineMoves::empty_files(std::vector<Quarantined> entries) {
  for (Quarantined& entry : entries) {
    co_await remove_if_there(core_.disk, entry.path() + ".data");
    core_.quarantine.remove(entry);
    entry.bytes = 0;
    core_.quarantine.add(entry);
  }
}

}  // namespace gfs::chunkserver
