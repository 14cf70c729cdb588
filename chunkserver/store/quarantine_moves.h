// QuarantineMoves: moves replicas into quarantine, restores them, and finally deletes them.
//
//   move in     brings data and metadata file up to date and on the disk; then moves the data file, then the metadata
//               file, and syncs each name: with the second move the replica is in quarantine
//   restore     the same two moves in reverse: with the second one the replica is held again
//   unlink      only when the journal has no records of the replica any more; removes the metadata file first. If there
//               is no room for the checkpoint that this needs, the data file goes before it
//
// If a crash interrupts the two moves, the next start undoes the first one (recovery_quarantine.cc).
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include <limits>
#include <string>
#include <vector>

#include "chunkserver/store/checkpoints.h"
#include "chunkserver/store/chunk_registry.h"
#include "chunkserver/store/store_core.h"

namespace gfs::chunkserver {

struct Purged {
  std::uint64_t chunks = 0;
  std::uint64_t bytes = 0;
};

class QuarantineMoves {
 public:
  QuarantineMoves(StoreCore& core, ChunkRegistry& chunks, Checkpoints& checkpoints)
      : core_(core), chunks_(chunks), checkpoints_(checkpoints) {}

  // Moves the replica into quarantine; durable when it returns. not_found. stale_version:
  // another version is held, or one newer than `fence` is promised. conflict: it is being copied or used; try again
  // later. After an error the replica is held as before; after a failed sync the next start decides.
  Task<> quarantine(ChunkHandle handle, Version version, Version fence, Garbage why, WallMs now);
  // Takes back the replica of this chunk that went into quarantine last. not_found, already_exists. refused: it is
  // older than `at_least`. corrupt: its files are incomplete.
  Task<ChunkInfo> restore(ChunkHandle handle, Version at_least = {});
  // Unlinks replicas that went into quarantine before `before`: at most `limit`, the oldest first, until `enough` bytes
  // are free. On a full disk their bytes go before their names, as a checkpoint is needed between the two.
  // `from`: those that went there earlier stay.
  Task<Purged> purge(WallMs before, std::size_t limit, std::uint64_t enough = std::numeric_limits<std::uint64_t>::max(),
                     WallMs from = 0);

  // For Recovery.
  Task<> move(std::string source, std::string target, std::string folder);
  Task<> sync_folders(std::string folder);

 private:
  Task<> quarantine_now(ChunkHandle handle, Version version, Version fence, Garbage why, WallMs now);
  Result<> may_leave(const Chunk& chunk, Version version, Version fence) const;
  Task<> put_away(ChunkHandle handle, std::string target);
  Task<> stand_in(std::string path);
  Task<ChunkInfo> restore_now(ChunkHandle handle, Version at_least);
  Task<ChunkMeta> take_back(Quarantined entry);
  Task<Purged> purge_now(WallMs before, std::size_t limit, std::uint64_t enough, WallMs from);
  Task<> empty_files(std::vector<Quarantined> entries);

  StoreCore& core_;
  ChunkRegistry& chunks_;
  Checkpoints& checkpoints_;

  Semaphore moving_back_{1};  // taking replicas out of quarantine: one at a time
};

}  // namespace gfs::chunkserver
