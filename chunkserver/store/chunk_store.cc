#include "chunkserver/store/chunk_store.h"

#include "base/disk/small_file.h"
#include "base/log.h"
#include "chunkserver/store/recovery.h"

namespace gfs::chunkserver {

ChunkStore::ChunkStore(Executor& executor, Disk& disk, StoreSettings settings)
    : core_(executor, disk, settings, tasks_,
            [this](const Error& error) {
              if (on_broken) on_broken(error);
            }),
      chunks_(core_,
              [this](ChunkHandle handle, std::uint32_t block, const std::string& reason) {
                if (on_damage) on_damage(handle, block, reason);
              }),
      syncs_(core_, chunks_),
      checkpoints_(core_, chunks_, syncs_),
      reads_(core_, chunks_),
      versions_(core_, chunks_, syncs_, checkpoints_),
      writes_(core_, chunks_, syncs_, checkpoints_, reads_),
      copies_(core_, chunks_, syncs_, checkpoints_, reads_),
      forks_(core_, chunks_, syncs_, checkpoints_, reads_),
      repairs_(core_, chunks_, checkpoints_, reads_),
      moves_(core_, chunks_, checkpoints_),
      departures_(core_, chunks_, reads_, moves_),
      arrivals_(core_, chunks_, checkpoints_, moves_) {}

Task<> ChunkStore::make_folders() {
  co_await core_.disk.make_directories("chunks");
  co_await core_.disk.make_directories("journal");
  co_await core_.disk.make_directories(kQuarantineFolder);
  co_await core_.disk.sync_directory("");
}

Task<> ChunkStore::open() {
  co_await make_folders();
  co_await measure_space();
  Recovery recovery(*this);
  co_await recovery.run();
  // Write an index now: a crash before the next checkpoint must not make the next start read this many files again.
  if (!core_.space.read_only && !core_.index.there() && chunks_.count() >= core_.settings.index_at_once)
    checkpoints_.begin_checkpoint();
}

Task<> ChunkStore::close() {
  if (!core_.broken) co_await checkpoints_.checkpoint_now();
}

Task<> ChunkStore::scrub_journal_now() {
  co_await repairs_.review_doubts();
  Result<> intact = co_await core_.journal.verify().outcome();
  if (intact || !is_damage(intact.error())) co_return co_await std::move(intact);
  co_await core_.usable();
  co_await make_folders();
  co_await checkpoints_.checkpoint_now();
  log::warn("file_repaired", {{"why", intact.error().text()}});
}

}  // namespace gfs::chunkserver
