// Checkpoints: writes metadata files and the chunk index, so that the journal can be trimmed.
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "chunkserver/store/chunk_registry.h"
#include "chunkserver/store/chunk_syncs.h"
#include "chunkserver/store/store_core.h"

namespace gfs::chunkserver {

class Checkpoints {
 public:
  Checkpoints(StoreCore& core, ChunkRegistry& chunks, ChunkSyncs& syncs)
      : core_(core), chunks_(chunks), syncs_(syncs) {}

  void checkpoint_if_due();
  void begin_checkpoint();
  Task<> checkpoint_now();
  Task<> write_meta(ChunkHandle handle);
  Task<> strike(std::vector<ChunkHandle> handles);
  void note_written(std::uint64_t bytes) { written_since_checkpoint_ += bytes; }
  // The name of a metadata file in this folder may not be on the disk yet.
  void note_unsynced(std::string folder) { unsynced_folders_.insert(std::move(folder)); }
  // The last journal record that the latest checkpoint covers.
  Lsn through() const { return checkpointed_; }

 private:
  Task<> checkpoint();
  Task<> write_metas(std::vector<ChunkHandle> due);
  Task<> sync_meta_names();
  Task<> write_index(Lsn through);
  Task<> fill_index(Lsn through);
  IndexPage next_of_all(ChunkHandle& at);
  IndexPage next_of_missing(ChunkHandle& at);
  bool add_if_resting(ChunkHandle handle, IndexPage& page) const;
  Task<> or_without_index(Result<> done);

  StoreCore& core_;
  ChunkRegistry& chunks_;
  ChunkSyncs& syncs_;

  std::set<std::string> unsynced_folders_;  // metadata files whose names may not survive a power cut yet
  std::uint64_t written_since_checkpoint_ = 0;
  Lsn checkpointed_ = 0;
  bool checkpointing_ = false;
  Instant checkpoint_not_before_{};
};

}  // namespace gfs::chunkserver
