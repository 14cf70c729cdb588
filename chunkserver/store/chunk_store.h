// ChunkStore: the replicas on one disk: bytes, checksums, versions and serials.
//
// The store consists of parts with one job each. This class connects them, and opens and closes them.
//
// Rules
// * The journal has a mutation's intent before the data file changes. The mutation is answered when its bytes are in
//   the file. So after a crash of the process at any point, comparing checksums settles what happened (recovery.h).
// * The journal carries the bytes of mutations up to 64 KiB (in a stream of appends without syncs: up to 16 KiB) and of
//   all overwrites. An overwrite of bytes that are already on the disk waits until its record is on the disk, too. So a
//   power cut never leaves synced bytes torn. A write into a hole waits likewise, but its bytes are not carried (holes.h).
// * Mutations of one chunk complete in the order in which they came. Appends and writes into holes overlap each other. So
//   do overwrites that keep the chunk's length, in order to share a sync (overwrite_overlay.h). Any other one runs alone.
// * If a mutation fails, those after it fail, too, and the chunk is as it was before them.
// * Every read verifies each block that it touches.
// * A chunk's first journal record after its metadata file was written must be on the disk before the mutation counts.
//   The same holds after a sync, which the journal records (SyncedRecord). So after a power cut (the journal has another
//   boot id), every chunk that may have lost bytes is known, and no other one is in doubt. Such a chunk is in doubt
//   (`suspect`), durably, until a resync: it takes no mutations, and clients cannot read it.
// * New bytes reach the data file only while the journal has a record of the chunk on the disk, so that recovery
//   truncates those whose own record is lost.
// * promise() is a fence: no mutation of a version below the promised one is applied afterwards. `version` stays the
//   last version in which the replica was equal to all members; adopt() raises it.
// * A resync gathers blocks in a separate file, `<handle>.copy`, and takes effect with one journal record: completely
//   or not at all.
// * A chunk may begin as a fork of another one on this disk (fork()). The two share their blocks if the file system can
//   do that. The bytes go into a separate file, `<handle>.fork`, first. One journal record makes the new chunk exist as
//   a whole.
// * A replica in quarantine (quarantine.h) no longer exists for any other operation. Its files stay as they were, and
//   the journal's records about it are void.
// * A replica may leave for another disk, or arrive from one (disks/chunk_move.h). Each takes effect with one rename.
// * A start does not open the metadata files of chunks at rest: their state is in the index (chunk_index.h).
// * A failed sync is final: on_broken is called, and every later change fails. Reads still work.
// * Memory: 400 bytes per chunk, plus checksums and append records of the chunks in use (a few MiB), and of those that
//   are not yet in a metadata file.
//
// Owned by DiskSet; lives on its executor's thread. Operations go on when their callers go away.
#pragma once

#include <functional>
#include <string>

#include "chunkserver/store/checkpoints.h"
#include "chunkserver/store/chunk_arrivals.h"
#include "chunkserver/store/chunk_copies.h"
#include "chunkserver/store/chunk_departures.h"
#include "chunkserver/store/chunk_forks.h"
#include "chunkserver/store/chunk_reads.h"
#include "chunkserver/store/chunk_registry.h"
#include "chunkserver/store/chunk_repairs.h"
#include "chunkserver/store/chunk_syncs.h"
#include "chunkserver/store/chunk_versions.h"
#include "chunkserver/store/chunk_writes.h"
#include "chunkserver/store/quarantine_moves.h"
#include "chunkserver/store/store_core.h"

namespace gfs::chunkserver {

class ChunkStore {
 public:
  ChunkStore(Executor& executor, Disk& disk, StoreSettings settings);

  // Recovers the chunks from metadata files and journal after a stop or crash. corrupt, wrong_version, io_error.
  Task<> open();
  // Writes everything to data and metadata files and empties the journal.
  Task<> close();
  // Verifies the journal on the disk. If it is damaged, a checkpoint replaces it.
  Task<> scrub_journal() { return detached(tasks_, scrub_journal_now()); }

  const ChunkRegistry& chunks() const { return chunks_; }
  ChunkReads& reads() { return reads_; }
  ChunkWrites& writes() { return writes_; }
  ChunkSyncs& syncs() { return syncs_; }
  ChunkVersions& versions() { return versions_; }
  ChunkCopies& copies() { return copies_; }
  ChunkForks& forks() { return forks_; }
  ChunkRepairs& repairs() { return repairs_; }
  QuarantineMoves& moves() { return moves_; }
  ChunkDepartures& departures() { return departures_; }
  ChunkArrivals& arrivals() { return arrivals_; }

  const Quarantine& quarantined() const { return core_.quarantine; }
  const MutationJournal& journal() const { return core_.journal; }

  // As in StoreCore.
  Result<> room_for(std::uint64_t bytes) const { return core_.room_for(bytes); }
  std::uint64_t room() const { return core_.room(); }
  Task<Disk::Space> measure_space() { return core_.measure_space(); }
  const Disk::Space& space() const { return core_.space; }

  // Called once per chunk and process, also for damage that open() finds.
  ChunkRegistry::OnDamage on_damage;
  std::function<void(const Error&)> on_broken;
  bool broken() const { return core_.broken.has_value(); }
  // No operation is running.
  bool idle() const { return tasks_.empty(); }
  // The disk is gone: every later change fails.
  void abandon(Error why) {
    if (!core_.broken) core_.broken = std::move(why);
  }

 private:
  friend class Recovery;

  Task<> make_folders();
  Task<> scrub_journal_now();

  StoreCore core_;
  ChunkRegistry chunks_;
  ChunkSyncs syncs_;
  Checkpoints checkpoints_;
  ChunkReads reads_;
  ChunkVersions versions_;
  ChunkWrites writes_;
  ChunkCopies copies_;
  ChunkForks forks_;
  ChunkRepairs repairs_;
  QuarantineMoves moves_;
  ChunkDepartures departures_;
  ChunkArrivals arrivals_;
  TaskGroup tasks_;  // last: the operations end before the parts do
};

}  // namespace gfs::chunkserver
