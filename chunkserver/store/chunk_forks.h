// ChunkForks: creates a chunk as a copy of another chunk on the same disk.
//
//   gather   clones the source's data file to <handle>.fork (sharing blocks if the file system can), truncates, syncs;
//            or reads parts of it, verified, and writes those
//   record   appends the journal record: the chunk exists, with the source's checksums, seal and append records
//   name     renames the file to the data file; the name is synced before the chunk's metadata file is written
//
// Until the record is on the disk, the chunk does not exist: the next try overwrites a remaining file, or the next
// start removes it. Afterwards, recovery repeats the rename if a power cut has undone it.
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "bus/messages/cluster/chunk_replicas.h"
#include "chunkserver/store/checkpoints.h"
#include "chunkserver/store/chunk_reads.h"
#include "chunkserver/store/chunk_registry.h"
#include "chunkserver/store/chunk_syncs.h"
#include "chunkserver/store/store_core.h"

namespace gfs::chunkserver {

// What a new chunk begins as a copy of.
struct ForkSource {
  struct Part {
    std::uint64_t offset = 0, size = 0;
  };
  ChunkHandle handle;
  Version version;          // that must be held
  std::vector<Part> parts;  // empty: all of it
  InodeId inode = {};       // with `index`: the place of the new chunk, for its origin; 0: it gets none
  std::uint32_t index = 0;
};

class ChunkForks {
 public:
  ChunkForks(StoreCore& core, ChunkRegistry& chunks, ChunkSyncs& syncs, Checkpoints& checkpoints, ChunkReads& reads)
      : core_(core), chunks_(chunks), syncs_(syncs), checkpoints_(checkpoints), reads_(reads) {}

  // Creates chunk `handle` as a copy of `source`, which must be at `version`; durable when it returns. The new chunk
  // has the bytes as they are stored (each read verifies them), the length, seal and append records; it begins in
  // version 1 with serial 0. A repeat has no effect while the new chunk is unchanged. not_found, stale_version,
  // suspect, corrupt: the source is not held, is at another version, or is not sound. conflict: `handle` is already
  // held, promised, being copied or in quarantine. io_error: the new chunk may exist and be in doubt, because its file
  // could not be renamed. After any other error it does not exist.
  // With parts, the new chunk has only these bytes, and no append records; they are verified and read into memory, so
  // each part has at most kFragmentMax bytes.
  Task<bus::ReplicaState> fork(ForkSource source, ChunkHandle handle);

  // The digest that such a fork has until it is changed.
  Task<std::uint32_t> digest_of_fork(ForkSource source);
  // The bytes that it has.
  std::uint64_t size_of_fork(const ForkSource& source) const;

  // For Recovery.
  Task<> name_fork(ChunkHandle handle);

 private:
  Task<bus::ReplicaState> fork_now(ForkSource source, ChunkHandle handle);
  Task<bus::ReplicaState> fork_into(Chunk* chunk, ForkSource source);
  Result<Chunk*> forkable(ChunkHandle source, Version version);
  Result<> may_begin(const Chunk& chunk) const;
  Task<InstallRecord> gather_fork(Chunk* from, ChunkHandle handle);
  // The new file is complete: its bytes and its name are on the disk afterwards.
  Task<> sync_fork(std::shared_ptr<File> file, ChunkHandle handle);
  // Returns the checksums of the joined parts, and writes them to `target` unless that is null.
  Task<std::vector<std::uint32_t>> join_parts(ForkSource source, std::shared_ptr<File> target);
  Task<InstallRecord> gather_parts(ForkSource source, ChunkHandle handle);
  Task<> clone_data(Chunk* from, std::string target);
  Task<> begin_as(Chunk* chunk, InstallRecord fork, AppendRecords records);

  StoreCore& core_;
  ChunkRegistry& chunks_;
  ChunkSyncs& syncs_;
  Checkpoints& checkpoints_;
  ChunkReads& reads_;
};

}  // namespace gfs::chunkserver
