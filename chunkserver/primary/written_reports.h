// WrittenReports: reports modified chunks to the master, so that it learns of growth and overwrites even if the writer
// dies before reporting them.
//
// A report is retried if it is lost or the master cannot record it. If this server dies first, the chunk's next primary
// reports the growth, but not the overwrites.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/runtime/executor.h"
#include "base/runtime/task.h"
#include "chunkserver/heartbeat/master_link.h"
#include "chunkserver/primary/primary_order.h"
#include "chunkserver/primary/written_chunks.h"

namespace gfs::chunkserver {

class WrittenReports {
 public:
  WrittenReports(Executor& executor, const PrimaryOrder& order, MasterLink& master)
      : executor_(executor), order_(order), master_(master) {}

  // The callbacks for PrimaryOrder::on_written and on_synced.
  void note(ChunkHandle handle, bool over) {
    chunks_.note(handle, executor_.now(), over ? std::max<std::int64_t>(master_.master_says(), 1) : 0);
  }
  void note_synced(ChunkHandle handle) { chunks_.note_synced(handle); }
  // The callback for ConfigureService::on_overwritten. No writer will report this change, so it is due immediately.
  void note_overwritten(ChunkHandle handle) {
    note(handle, true);
    chunks_.make_due(handle, executor_.now());
  }
  // The callback for ForkService::on_forked.
  void note_fork(ChunkHandle source, ChunkHandle fork) { chunks_.note_fork(source, fork, executor_.now()); }

  // Whether the master has yet to answer the report of an overwrite.
  bool has_overwrite(ChunkHandle handle) const { return chunks_.has_overwrite(handle) || in_flight_.contains(handle); }

  // Reports from time to time. Runs until it is cancelled.
  Task<> run();

 private:
  Executor& executor_;
  const PrimaryOrder& order_;
  MasterLink& master_;
  WrittenChunks chunks_;
  std::set<ChunkHandle> in_flight_;  // the overwritten chunks of the report that is being sent
};

}  // namespace gfs::chunkserver
