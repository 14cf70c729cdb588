// StoreCore: the disk of a store with its journal, index and open files, its free space, and whether it is still trusted.
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>

#include "base/disk/disk.h"
#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"
#include "chunkserver/journal/chunk_index.h"
#include "chunkserver/journal/mutation_journal.h"
#include "chunkserver/store/chunk.h"
#include "chunkserver/store/direct_io.h"
#include "chunkserver/store/evicted_appends.h"
#include "chunkserver/store/open_files.h"
#include "chunkserver/store/quarantine.h"

namespace gfs::chunkserver {

struct StoreSettings {
  std::uint64_t journal_segment = 64ull << 20;
  std::uint64_t space_reserve = 256ull << 20;
  std::uint64_t checkpoint_bytes = 1ull << 30;  // written since the last one; a restart may read them again
  // A start without an index that finds this many chunks writes an index at once, not only when the journal is trimmed.
  std::size_t index_at_once = 10'000;
  std::size_t open_files = 512;
  std::size_t loaded_chunks = 2048;    // chunks with their checksums in memory
  std::size_t loaded_records = 16384;  // append records of those that are at rest; up to twice as many for a while
  std::uint64_t direct_io_min = 256u << 10;  // smaller reads and writes use the page cache; 0: all do
};

class StoreCore {
 public:
  StoreCore(Executor& loop, Disk& on, StoreSettings given, TaskGroup& operations,
            std::function<void(const Error&)> on_broken)
      : executor(loop),
        disk(on),
        settings(given),
        tasks(operations),
        journal(loop, on, given.journal_segment),
        index(on),
        files(on, std::max<std::size_t>(given.open_files, 2)),
        direct(loop, operations, given.direct_io_min),
        on_broken_(std::move(on_broken)) {}

  // read_only after a failed sync.
  Result<> usable() const;
  // Records a failed sync, which is final.
  void break_down(Error error);
  // The same for a data file, which the next start then replaces.
  Task<> break_down_at(ChunkHandle handle, Error error);

  // no_space: the reserve would be used.
  Result<> room_for(std::uint64_t bytes) const;
  // The bytes that can be written until then.
  std::uint64_t room() const { return space.available - std::min(space.available, reserve()); }
  Task<Disk::Space> measure_space();
  // Unlinks a replica in quarantine, one at a time. Its bytes count either as quarantined or as free at every moment, so
  // a measurement that overlaps this keeps the running estimate of the free space.
  Task<> purge(Quarantined entry);

  // Writes to the chunk's data file.
  Task<> put_bytes(Chunk* chunk, std::uint64_t offset, Bytes bytes);
  // The same for bytes beyond the chunk's end or in a hole, which may bypass the page cache.
  Task<> put_new_bytes(Chunk* chunk, std::uint64_t offset, Bytes bytes);
  // Starts to sync the directories above a chunk's files. Concurrent syncs can share a commit of the file system.
  std::vector<Future<void>> begin_name_syncs(ChunkHandle handle);
  // A failure breaks the store down.
  Task<> await_syncs(std::vector<Future<void>> syncs);

  Executor& executor;
  Disk& disk;
  const StoreSettings settings;
  TaskGroup& tasks;  // operations that go on when their callers go away

  Disk::Space space;
  std::optional<Error> broken;
  Quarantine quarantine;
  MutationJournal journal;
  ChunkIndex index;
  OpenFiles files;
  DirectIo direct;
  EvictedAppends evicted;

 private:
  std::uint64_t reserve() const { return std::min(settings.space_reserve, space.capacity / 100); }

  const std::function<void(const Error&)> on_broken_;
  bool is_purging_ = false;
  std::uint64_t purged_files_ = 0;
};

}  // namespace gfs::chunkserver
