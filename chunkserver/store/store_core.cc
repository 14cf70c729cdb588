#include "chunkserver/store/store_core.h"

#include "base/log.h"
#include "base/mutant.h"
#include "chunkserver/format/chunk_format.h"
#include "chunkserver/store/damaged_files.h"

namespace gfs::chunkserver {

Result<> StoreCore::usable() const {
  if (broken) return fail(Code::read_only, "the disk is no longer trusted: {}", broken->message);
  return {};
}

void StoreCore::break_down(Error error) {
  // The sync was not tried, so nothing is lost; it will be tried again.
  if (broken || error.code == Code::overloaded) return;
  broken = std::move(error);
  log::error("disk_not_trusted", {{"reason", broken->message}});
  on_broken_(*broken);
}

Task<> StoreCore::break_down_at(ChunkHandle handle, Error error) {
  if (broken || error.code != Code::io_error) co_return break_down(std::move(error));
  broken = error;  // at once, although the process may end only after the note
  (void)co_await renew_at_next_start(&disk, handle).outcome();
  broken.reset();
  break_down(std::move(error));
}

Result<> StoreCore::room_for(std::uint64_t bytes) const {
  if (space.available < bytes + reserve()) {
    const std::string freed =
        quarantine.bytes() == 0
            ? ""
            : fmt::format("; {} bytes are in quarantine; `gfs-cli gc purge` deletes them", quarantine.bytes());
    return fail(Code::no_space, "disk full: {} bytes free, {} of them kept in reserve{}", space.available, reserve(),
                freed);
  }
  return {};
}

Task<Disk::Space> StoreCore::measure_space() {
  const std::uint64_t before = purged_files_;
  Disk::Space measured = co_await disk.space();
  if (is_purging_ || purged_files_ != before) measured.available = space.available;
  space = measured;
  co_return space;
}

Task<> StoreCore::purge(Quarantined entry) {
  is_purging_ = true;
  Result<> removed = co_await remove_if_there(disk, entry.path() + ".meta").outcome();
  if (removed) removed = co_await remove_if_there(disk, entry.path() + ".data").outcome();
  is_purging_ = false;
  ++purged_files_;
  co_await std::move(removed);
  quarantine.remove(entry);
  space.available += std::min(entry.bytes, space.capacity - std::min(space.capacity, space.available));
}

Task<> StoreCore::put_bytes(Chunk* chunk, std::uint64_t offset, Bytes bytes) {
  std::shared_ptr<File> file = co_await files.open(chunk->handle, true);
  co_await file->write(offset, std::move(bytes));
}

Task<> StoreCore::put_new_bytes(Chunk* chunk, std::uint64_t offset, Bytes bytes) {
  std::shared_ptr<File> file = co_await files.open(chunk->handle, true);
  co_await direct.write(chunk->handle, file, offset, std::move(bytes));
}

std::vector<Future<void>> StoreCore::begin_name_syncs(ChunkHandle handle) {
  std::vector<Future<void>> syncs;
  if (MUTANT("new_name_not_synced")) return syncs;
  syncs.push_back(disk.sync_directory(chunk_folder(handle)));
  syncs.push_back(disk.sync_directory("chunks"));
  return syncs;
}

Task<> StoreCore::await_syncs(std::vector<Future<void>> syncs) {
  Result<> all;
  for (Future<void>& sync : syncs) {
    Result<> synced = co_await std::move(sync).outcome();
    if (!synced) break_down(synced.error());
    if (all) all = std::move(synced);
  }
  co_await std::move(all);
}

}  // namespace gfs::chunkserver
