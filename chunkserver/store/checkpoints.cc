#include "chunkserver/store/checkpoints.h"

#include <algorithm>
#include <set>

#include "base/check.h"
#include "base/log.h"
#include "chunkserver/store/chunk_use.h"

namespace gfs::chunkserver {

void Checkpoints::checkpoint_if_due() {
  if (checkpointing_ || core_.broken || core_.executor.now() < checkpoint_not_before_) return;
  const bool due = core_.journal.bytes_in_segments() > core_.settings.journal_segment ||
                   written_since_checkpoint_ > core_.settings.checkpoint_bytes;
  if (due) begin_checkpoint();
}

void Checkpoints::begin_checkpoint() {
  if (checkpointing_) return;
  checkpointing_ = true;
  const trace::Scope untraced({});  // the write that has made it due does not wait for it
  core_.tasks.spawn(checkpoint(), [this](Result<void> done) {
    checkpointing_ = false;
    if (done) return;
    checkpoint_not_before_ = core_.executor.now() + 5s;
    log::warn("checkpoint_failed", {{"reason", done.error().text()}});
  });
}

Task<> Checkpoints::checkpoint_now() {
  while (checkpointing_) co_await core_.executor.sleep(1ms);
  checkpointing_ = true;
  Result<> done = co_await checkpoint().outcome();
  checkpointing_ = false;
  co_await std::move(done);
}

Task<> Checkpoints::write_meta(ChunkHandle handle) {
  Chunk* chunk = chunks_.look_up(handle);
  if (chunk == nullptr || chunk->leaving) co_return;  // quarantine brings its files up to date
  ChunkUse use(chunk);
  Activity& activity = *chunk->activity;
  Semaphore::Held alone = co_await activity.meta.take(1);
  ChunkMeta meta;
  {
    Semaphore::Held turn = co_await activity.gate.take(1);
    co_await drained(chunk);
    if (!chunk->dirty() || chunk->leaving) co_return;
    Result<> loaded = co_await chunks_.load(chunk).outcome();
    if (!loaded && loaded.error().code == Code::overloaded) co_await fail(std::move(loaded));  // try again
    if (!loaded) {
      // The metadata file is lost, and the replica with it. That is reported, and must not keep the journal from being
      // trimmed. The next start finds the damaged file.
      std::vector<ChunkHandle> lost{handle};
      co_await strike(std::move(lost));
      if (chunk->loaded) co_await fail(Code::unavailable, "chunk {}: its metadata can be read again", handle);
      chunks_.dirty().erase(handle);
      co_return;
    }
    // No start looks at the data file once the records are gone. A bad one must not keep the journal from being trimmed.
    if (activity.tail_garbage && !chunk->suspect) (void)co_await syncs_.cut_tail(chunk).outcome();
    meta = state_of(*chunk);
    meta.checksums = chunk->checksums;
    meta.records = chunk->records;
    if (meta.fence.value == 0) co_return;
    chunk->mark_after = meta.lsn;  // a later record shows that there are newer changes
  }
  if (meta.length > 0 && chunk->committed_lsn > chunk->data_synced_lsn) co_await syncs_.sync_data(chunk);
  std::string target = meta_path(handle);
  std::string temporary = target + ".tmp";
  std::string folder = chunk_folder(handle);
  co_await core_.disk.make_directories(folder);
  std::shared_ptr<File> file = co_await core_.disk.open(temporary, Disk::Mode::write);
  CHECK(meta.checksums.size() == blocks_of(meta.length), "each block has a checksum");
  Bytes bytes = Bytes::of(encode_meta(meta));
  const std::uint64_t size = bytes.size();
  co_await file->write(0, std::move(bytes));
  co_await file->truncate(size);
  Result<> synced = co_await file->sync().outcome();
  if (!synced) {
    core_.break_down(synced.error());
    co_await fail(std::move(synced).error());
  }
  file.reset();
  std::vector<ChunkHandle> changing{handle};
  co_await strike(std::move(changing));
  CHECK(meta.lsn >= chunk->meta_lsn, "a metadata file is never replaced by an older one");
  co_await core_.disk.rename(temporary, target);
  unsynced_folders_.insert(folder);
  chunk->meta_lsn = meta.lsn;
  if (!chunk->dirty()) chunks_.dirty().erase(handle);
}

// Call before the metadata files of these chunks are replaced.
Task<> Checkpoints::strike(std::vector<ChunkHandle> handles) {
  Semaphore::Held turn = co_await core_.index.turn();
  Result<> struck = co_await core_.index.strike(handles).outcome();
  co_await or_without_index(std::move(struck));
}

// Writes everything recorded so far to data files, metadata files and index, then removes the journal segments that are
// not needed any more. If a step fails, they stay.
Task<> Checkpoints::checkpoint() {
  written_since_checkpoint_ = 0;
  const Lsn through = co_await core_.journal.roll();
  std::vector<ChunkHandle> due(chunks_.dirty().begin(), chunks_.dirty().end());
  co_await strike(due);
  co_await write_metas(std::move(due));
  co_await sync_meta_names();
  co_await write_index(through);
  co_await core_.journal.remove_through(through);
  checkpointed_ = through;
  chunks_.make_room_for_checksums(SIZE_MAX);
  chunks_.shed_records();
  chunks_.cool_down(SIZE_MAX);
}

Task<> Checkpoints::write_metas(std::vector<ChunkHandle> due) {
  constexpr std::size_t kAtOnce = 8;
  std::optional<Error> failed;
  for (std::size_t i = 0; i < due.size() && !failed; i += kAtOnce) {
    std::vector<Task<>> batch;
    for (std::size_t j = i; j < std::min(due.size(), i + kAtOnce); ++j) batch.push_back(write_meta(due[j]));
    std::vector<Result<>> done = co_await all_of(std::move(batch));
    for (Result<>& one : done) {
      if (!one && !failed) failed = one.error();
    }
  }
  if (failed) co_await fail(std::move(*failed));
}

// Includes the folders of an earlier checkpoint that failed halfway: their chunks are not dirty any more.
Task<> Checkpoints::sync_meta_names() {
  while (!unsynced_folders_.empty()) {
    // Taken out first: a file that is renamed into it during the sync is not covered.
    std::string folder = unsynced_folders_.extract(unsynced_folders_.begin()).value();
    Result<> synced = co_await core_.disk.sync_directory(folder).outcome();
    if (!synced) {
      unsynced_folders_.insert(folder);
      core_.break_down(synced.error());
      co_await fail(std::move(synced).error());
    }
  }
  Result<> synced = co_await core_.disk.sync_directory("chunks").outcome();
  if (!synced) {
    core_.break_down(synced.error());
    co_await fail(std::move(synced).error());
  }
}

// Metadata files have everything in the journal up to `through`, on the disk.
Task<> Checkpoints::write_index(Lsn through) {
  Semaphore::Held turn = co_await core_.index.turn();
  Result<> written = co_await fill_index(through).outcome();
  co_await or_without_index(std::move(written));
}

Task<> Checkpoints::fill_index(Lsn through) {
  const bool whole = core_.index.due(chunks_.count());
  if (whole) co_await core_.index.begin();
  bool more = true;
  for (ChunkHandle at; more;) {
    co_await core_.usable();
    IndexPage page = whole ? next_of_all(at) : next_of_missing(at);
    page.through = through;
    more = page.chunks.size() == kIndexedMax;
    co_await core_.index.add(std::move(page));
  }
  co_await core_.index.finish();
}

IndexPage Checkpoints::next_of_all(ChunkHandle& at) {
  IndexPage page;
  while (page.chunks.size() < kIndexedMax) {
    const std::vector<ChunkHandle> next = chunks_.handles(at, kIndexedMax - page.chunks.size());
    if (next.empty()) break;
    for (const ChunkHandle handle : next) {
      if (!add_if_resting(handle, page)) core_.index.missing().insert(handle);
    }
    at = next.back();
  }
  return page;
}

IndexPage Checkpoints::next_of_missing(ChunkHandle& at) {
  IndexPage page;
  std::set<ChunkHandle>& missing = core_.index.missing();
  for (auto it = missing.upper_bound(at); it != missing.end() && page.chunks.size() < kIndexedMax;) {
    at = *it;
    it = !chunks_.contains(at) || add_if_resting(at, page) ? missing.erase(it) : std::next(it);
  }
  return page;
}

// The metadata file must have all changes, and its name must survive a power cut.
bool Checkpoints::add_if_resting(ChunkHandle handle, IndexPage& page) const {
  std::optional<IndexedChunk> chunk = chunks_.at_rest(handle);
  if (!chunk || (!unsynced_folders_.empty() && unsynced_folders_.contains(chunk_folder(handle)))) return false;
  page.chunks.push_back(*std::move(chunk));
  return true;
}

// Removes an index that could not be written: an index with wrong contents is worse than none. Also after a failed
// sync: the next process could find pages in the page cache that are not on the disk.
Task<> Checkpoints::or_without_index(Result<> done) {
  if (done) co_return;
  if (core_.broken && !core_.index.broken())
    co_await std::move(done);  // nothing changes any more, so the old index stays right
  log::warn("index_not_written",
            {{"reason", done.error().text()}, {"then", "the next start reads all metadata files"}});
  done = co_await core_.index.remove().outcome();
  if (core_.index.broken()) {
    core_.break_down(*core_.index.broken());
    co_await fail(*core_.index.broken());
  }
  co_await std::move(done);
}

}  // namespace gfs::chunkserver
