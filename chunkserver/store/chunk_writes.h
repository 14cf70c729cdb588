// ChunkWrites: applies mutations, from their plan to their commit.
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include <utility>
#include <vector>

#include "bus/messages/cluster/chunk_replicas.h"
#include "chunkserver/store/checkpoints.h"
#include "chunkserver/store/chunk_reads.h"
#include "chunkserver/store/chunk_registry.h"
#include "chunkserver/store/chunk_syncs.h"
#include "chunkserver/store/store_core.h"

namespace gfs::chunkserver {

using bus::MutationKind;

// The journal carries a mutation of up to this size if a sync follows, so that the data file need not be synced.
inline constexpr std::uint64_t kCarriedForSyncMax = 256u << 10;

struct Mutation {
  ChunkHandle handle;
  Version version;
  Serial serial;
  RequestId id;
  MutationKind what = MutationKind::write;
  std::uint64_t offset = 0;  // append: must be the chunk's end; truncate: the new length
  std::uint32_t digest = 0;
  std::uint32_t count = 0;               // append: records in the batch; their sequence numbers begin at id.sequence
  std::uint32_t index = 0;               // append: the chunk's number in its file
  std::int64_t time_ms = 0;              // as in bus::ApplyWrite
  Bytes bytes;                           // import: AppendRecords::encode()
  std::vector<std::uint32_t> checksums;  // one per piece; the caller has verified them
  bool in_order = true;                  // the serial must follow the last one; false only for a deliberate bug
  bool sync_follows = false;             // every member syncs it right after applying it
  std::uint64_t hole_size = 0;           // punch

  std::uint64_t size() const { return what == MutationKind::punch ? hole_size : bytes.size(); }
};

class ChunkWrites {
 public:
  ChunkWrites(StoreCore& core, ChunkRegistry& chunks, ChunkSyncs& syncs, Checkpoints& checkpoints, ChunkReads& reads)
      : core_(core), chunks_(chunks), syncs_(syncs), checkpoints_(checkpoints), reads_(reads) {}

  // Applies a mutation; returns the chunk's length. stale_version, out_of_order, no_space, io_error, suspect,
  // invalid_argument. corrupt: the old bytes of a partly overwritten block are damaged. sealed: an append to a sealed
  // chunk, or a write beyond its end. conflict: an append that is not at the end. malformed: an import. After any error
  // the chunk is as it was.
  Task<std::uint64_t> write(Mutation mutation);
  // Returns the bytes by which mutations have extended chunks since the last call.
  std::uint64_t take_growth() { return std::exchange(growth_, 0); }

  // For Recovery.
  void commit(Chunk* chunk, InFlight& entry);
  Task<> cut_file(Chunk* chunk, std::uint64_t length, Lsn lsn);
  Task<> punch_file(Chunk* chunk, std::uint64_t offset, std::uint64_t size, Lsn lsn);
  // Undoes a write into a hole. The caller verifies the blocks afterwards, because some may not have been written.
  Task<> clear_blocks(Chunk* chunk, std::vector<std::uint32_t> blocks);

 private:
  struct Write;  // a mutation on its way through the steps of write_now()

  Task<std::uint64_t> write_now(Mutation mutation);
  // Decides how the mutation changes the data file, and waits for the mutations and syncs that must precede it.
  Task<> make_way(Write* write);
  // Computes the new length and checksums, unless an earlier mutation has failed meanwhile.
  Task<> plan_change(Write* write);
  // Appends the journal record, and puts the mutation in flight. The future completes when the record is written.
  Future<void> record(Write& write);
  // Changes the data file when that is safe, and settles the mutation. Returns whether it has touched old bytes.
  Task<bool> carry_out(Write* write, Future<void> recorded);
  Task<> change_file(const Write& write);
  // Writes bytes that the journal does not carry, and syncs the data file and the journal concurrently.
  Task<> put_and_sync(const Write& write);
  Task<> put_and_sync_data(const Write& write);
  // Writes an overlay's bytes, and in the same trip to the disk those of the overlays that wait behind it.
  Task<> put_overlays(const Write& write);
  // For a small append: its bytes, to be written in one step with its record. Null: they cannot.
  std::shared_ptr<MutationJournal::Sequel> sequel_for(const Chunk& chunk, const Mutation& mutation);
  Result<> check_order(const Chunk& chunk, const Mutation& mutation) const;
  Result<> check_place(const Chunk& chunk, const Mutation& mutation) const;
  // The blocks that a write covers only in part, as the mutations in flight will leave them.
  Task<std::map<std::uint32_t, Bytes>> old_blocks(Chunk* chunk, std::uint64_t offset, std::uint64_t size);
  // Waits until the overwrite may change the data file, or an earlier one has failed.
  Task<> wait_to_overwrite(const Write& write);
  Task<BlockChange> plan_cut(Chunk* chunk, std::uint64_t length);
  // For small appends: those that arrive while one is being written are written together.
  Task<> put_appended(Chunk* chunk, std::uint64_t offset, Bytes bytes);
  Task<> put_waiting(Chunk* chunk);
  void settle(Chunk* chunk);
  void roll_back(Chunk* chunk, const Error& cause);

  StoreCore& core_;
  ChunkRegistry& chunks_;
  ChunkSyncs& syncs_;
  Checkpoints& checkpoints_;
  ChunkReads& reads_;
  std::uint64_t growth_ = 0;
};

}  // namespace gfs::chunkserver
