// ChunkDepartures: the source's half of a move to another disk (disks/chunk_move.h).
//
//   read     verified blocks, without a lock: any change of the bytes ends the departure
//   freeze   waits for the running mutations, and keeps new ones and checkpoints away from the chunk
//   leave    renames the metadata file into quarantine, with the time kMovedAway. That makes the journal's records of
//            the chunk void, and needs no free space. The files are unlinked when the last reader has finished
//
// After a crash, whatever is left is a replica in quarantine that has expired, also for older versions of the program.
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include <memory>

#include "chunkserver/store/chunk_reads.h"
#include "chunkserver/store/chunk_use.h"
#include "chunkserver/store/quarantine_moves.h"

namespace gfs::chunkserver {

// A chunk that is about to leave. Must not outlive its store.
struct Departure {
  explicit Departure(Chunk* of) : chunk(of), use(of) {}
  void thaw() {
    gate.release();
    meta.release();
  }

  Chunk* const chunk;
  const ChunkUse use;
  Lsn committed = 0;  // with `overwrites`: which bytes are being copied
  std::uint64_t overwrites = 0;
  Semaphore::Held meta, gate;  // while it is frozen
};

class ChunkDepartures {
 public:
  ChunkDepartures(StoreCore& core, ChunkRegistry& chunks, ChunkReads& reads, QuarantineMoves& quarantine)
      : core_(core), chunks_(chunks), reads_(reads), quarantine_(quarantine) {}

  // Whether the chunk is intact and synced, and nothing uses it now.
  bool is_idle(ChunkHandle handle) const;

  // These three fail with conflict if the chunk has changed or is the target of a copy, and with corrupt or suspect if
  // it has to be repaired on this disk first.
  Task<std::shared_ptr<Departure>> begin(ChunkHandle handle);
  // Up to kFragmentMax bytes. `offset` is the start of a block.
  Task<Bytes> read(std::shared_ptr<Departure> departure, std::uint64_t offset);
  // Returns the complete state, which holds until the departure is thawed or destroyed.
  Task<ChunkMeta> freeze(std::shared_ptr<Departure> departure);
  // Removes the frozen chunk; durable when it returns. After an error it may still be held.
  Task<> leave(std::shared_ptr<Departure> departure);

  const EvictedAppends& evicted() const { return core_.evicted; }

 private:
  Task<std::shared_ptr<Departure>> begin_now(ChunkHandle handle);
  Task<Bytes> read_now(std::shared_ptr<Departure> departure, std::uint64_t offset);
  Task<ChunkMeta> freeze_now(std::shared_ptr<Departure> departure);
  Task<> leave_now(std::shared_ptr<Departure> departure);
  Task<> name_in_quarantine(Quarantined entry);
  Result<> check_unchanged(const Departure& departure) const;
  Task<> check_may_leave(const Departure* departure);
  Task<> clean_up(std::shared_ptr<Departure> departure, Quarantined entry);

  StoreCore& core_;
  ChunkRegistry& chunks_;
  ChunkReads& reads_;
  QuarantineMoves& quarantine_;
};

}  // namespace gfs::chunkserver
