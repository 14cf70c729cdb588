// ChunkCopies: resyncs a chunk with another server's replica. Blocks are gathered in a separate file, and take effect
// together with one journal record.
//
//   gather    writes each block to its place in <handle>.copy; the chunk itself does not change
//   install   syncs the chunk's own blocks that stay, and the gathered ones; then appends the record: the chunk is now
//             the target
//   bring     writes the gathered blocks to the data file, truncates and syncs it, records that, and removes the copy's
//             file. If every block was gathered, nothing is written twice: the copy's file replaces the data file
//
// A failure or crash before the record leaves the chunk as it was. After the record, recovery brings the blocks over
// (again).
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include <memory>
#include <vector>

#include "bus/messages/cluster/chunk_replicas.h"
#include "chunkserver/store/checkpoints.h"
#include "chunkserver/store/chunk_reads.h"
#include "chunkserver/store/chunk_registry.h"
#include "chunkserver/store/chunk_syncs.h"
#include "chunkserver/store/store_core.h"

namespace gfs::chunkserver {

// The state that a copy gives to a chunk: that of its source.
struct CopyTarget {
  bus::ReplicaState state;  // version, serial, length, sealed, suspect; the digest must fit the rest
  std::vector<std::uint32_t> checksums;
  std::vector<std::uint64_t> hashes;
  AppendRecords records;
  std::vector<std::uint32_t> lost;  // ascending; blocks that no replica could provide: the chunk is damaged there
};

class ChunkCopies {
 public:
  ChunkCopies(StoreCore& core, ChunkRegistry& chunks, ChunkSyncs& syncs, Checkpoints& checkpoints, ChunkReads& reads)
      : core_(core), chunks_(chunks), syncs_(syncs), checkpoints_(checkpoints), reads_(reads) {}

  // Begins a copy, or continues one that this process has begun before. There is one copy per
  // chunk. Returns for each block what need not be fetched: gathered before, or held here and just verified; size 0:
  // nothing. Each block that is gathered must match the checksum given with it.
  Task<std::vector<BlockAtHand>> begin_copy(ChunkHandle handle);
  // Blocks [first, first + checksums.size()). `bytes` ends at the chunk's end or at a block border.
  // `written_zeros`: as in bus::ReadReplica.
  Task<> copy_blocks(ChunkHandle handle, std::uint32_t first, Bytes bytes, std::vector<std::uint32_t> checksums,
                     std::uint32_t written_zeros = 0);
  // The copy takes effect, durably: the chunk has the state of the target, and is neither in doubt nor damaged any
  // more. Every block of the target must be at hand, except the lost ones. conflict: a block is missing, nothing has
  // changed. stale_version: another version than `promised` is promised. io_error: the copy is recorded, but not all of
  // its bytes reached the data file: the chunk is in doubt, and the gathered blocks are kept for the next try. After
  // any other error the chunk is as it was.
  Task<> install_copy(ChunkHandle handle, Version promised, CopyTarget target);
  void drop_copy(ChunkHandle handle);

  // For Recovery.
  static bool is_whole(const InstallRecord& install);  // every block is copied
  Task<bool> copy_verifies(std::shared_ptr<File> file, const InstallRecord* install);
  Task<> put_copy_in_place(Chunk* chunk);
  Task<> bring_over(Chunk* chunk, std::shared_ptr<File> from, InstallRecord install);
  // Returns the size of the data file if it has bytes whose journal records are lost, and otherwise 0.
  Task<std::uint64_t> unverified_length(ChunkHandle handle);

 private:
  Task<> check_no_unknown_bytes(Chunk* chunk, std::uint64_t length);
  Task<std::vector<BlockAtHand>> begin_copy_now(ChunkHandle handle);
  Task<> open_copy(Chunk* chunk);
  Task<> copy_blocks_now(ChunkHandle handle, std::uint32_t first, Bytes bytes, std::vector<std::uint32_t> checksums,
                         std::uint32_t written_zeros);
  Task<> install_copy_now(ChunkHandle handle, Version promised, CopyTarget target);
  // Syncs all blocks that the record will rely on. Returns the bytes that are to be written to the data file.
  Task<std::uint64_t> prepare_install(Chunk* chunk, const InstallRecord* install);
  // Appends the record, and brings the blocks over. Returns the record's number.
  Task<Lsn> replace_replica(Chunk* chunk, InstallRecord* install, AppendRecords records,
                            std::vector<std::uint32_t> lost);
  Task<> sync_copy(Chunk* chunk);
  Task<> remove_copy(ChunkHandle handle);
  Task<> quiet(std::shared_ptr<Copy> copy);

  StoreCore& core_;
  ChunkRegistry& chunks_;
  ChunkSyncs& syncs_;
  Checkpoints& checkpoints_;
  ChunkReads& reads_;
};

}  // namespace gfs::chunkserver
