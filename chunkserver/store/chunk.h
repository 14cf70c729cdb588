// Chunk: what the store keeps in memory about one chunk. There are two layers: the committed state, which readers and
// answers use, and, while mutations are under way, the state after all of them (Activity::plan_*).
//
// Owned by ChunkStore, which alone changes it.
#pragma once

#include <bitset>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/disk/disk.h"
#include "base/runtime/task_group.h"
#include "base/runtime/wait_list.h"
#include "chunkserver/format/append_records.h"
#include "chunkserver/format/block_checksums.h"
#include "chunkserver/format/chunk_format.h"
#include "chunkserver/journal/index_page.h"
#include "chunkserver/journal/journal_record.h"
#include "chunkserver/store/holes.h"
#include "chunkserver/store/skipped_ranges.h"

namespace gfs::chunkserver {

// A block as an overwrite will leave it. The parts are joined only if another overwrite needs that block.
struct PatchedBlock {
  Bytes old;  // empty: the patch is the whole block
  std::uint32_t begin = 0;
  Bytes patch;
};

// A mutation that has its place in the order and has not finished.
struct InFlight {
  MutationKind what = MutationKind::write;
  Serial serial;
  Lsn lsn = 0;
  BlockChange change;
  ClientId client;      // append: the client ...
  AppendRecord record;  // ... and its record; import: only the time
  std::unique_ptr<AppendRecords> imported;
  bool bulk = false;                 // its bytes are not in the journal
  std::vector<PatchedBlock> blocks;  // an overwrite that others may follow: the new content of the blocks of `change`
  Bytes bytes;                       // such an overwrite, once its record is on the disk and it only waits for its turn
  std::optional<Result<>> put;       // the result of writing these bytes together with those of an earlier overwrite
  bool finished = false;
  std::optional<Error> failed;
  Promise<std::uint64_t> outcome;
};

// Fills in the fields that the journal record has. The caller adds the block change and the imported records.
void fill(InFlight& entry, const IntentRecord& intent, Lsn lsn);

// A small append that waits to be written to the data file.
struct PendingPut {
  std::uint64_t offset = 0;
  Bytes bytes;
  Promise<void> done;
};

struct Activity {
  Semaphore gate{1};                                // held while a mutation takes its place in the order
  std::deque<std::shared_ptr<InFlight>> in_flight;  // ascending serials; they complete in this order
  WaitList<> drained;
  WaitList<> advanced;  // a mutation has finished, or has read an old block
  Serial plan_serial;
  std::uint64_t plan_length = 0;
  std::uint32_t plan_tail = 0;  // checksum of the last block, if that is partial
  Lsn plan_lsn = 0;
  bool failing = false;        // a mutation in flight failed: the later ones fail with it
  std::uint64_t failures = 0;  // how many times that has happened
  bool tail_garbage = false;   // the data file may be longer than the chunk
  bool overwriting = false;
  bool reading_old = false;      // the gate's holder reads the blocks that it overwrites in part
  std::uint64_t overwrites = 0;  // begun so far, so that readers can detect one
  bool syncing = false;
  WaitList<> next_sync;         // wait for the next sync of the data file
  std::deque<PendingPut> puts;  // small appends that wait while another one is written
  bool putting = false;
  Semaphore meta{1};      // held while the metadata file is written
  std::size_t users = 0;  // coroutines that refer to this chunk
};

// A block that need not be fetched: the checksum and hash of its first `size` bytes.
struct BlockAtHand {
  std::uint32_t checksum = 0;
  std::uint32_t size = 0;
  std::uint64_t hash = 0;
  bool operator==(const BlockAtHand&) const = default;
};

// A copy in progress: the blocks gathered in the copy's file, and the chunk's own blocks that were read and verified
// since the chunk last changed.
struct Copy {
  std::shared_ptr<File> file;
  std::map<std::uint32_t, BlockAtHand> gathered;
  std::map<std::uint32_t, BlockAtHand> own;
  std::bitset<kBlocks> written;  // the other blocks of the file are holes
  std::uint64_t unsynced = 0;    // bytes written since the last write-back began
  std::size_t writing = 0;       // writes to the file that are running
  WaitList<> quiet;
  bool installing = false;  // no more blocks are accepted
  bool dropped = false;
};

struct Chunk {
  ChunkHandle handle;
  Version version;  // 0: there is no replica (yet)
  ServerId primary;
  Version fence;  // older mutations are refused; set before the promise is durable ...
  ServerId fenced_primary;
  Version promised;  // ... and this one is durable
  ServerId promised_to;
  Serial serial;
  std::uint64_t length = 0;
  bool damaged = false;
  bool distrusted = false;    // damaged for another reason than a failed checksum
  std::uint64_t damages = 0;  // how many times damage was found by this process
  bool sealed = false;
  bool suspect = false;
  bool appended = false;                 // has append records, in memory or in the metadata file
  bool name_durable = false;             // the data file's name survives a power cut
  bool loaded = false;                   // checksums and records are in memory
  std::vector<std::uint32_t> checksums;  // as computed, not as stored
  AppendRecords records;

  Lsn lsn = 0;                       // last journal record of this chunk
  Lsn meta_lsn = 0;                  // last one that the metadata file contains
  Lsn marked_lsn = 0;                // last one that is known to be on the disk ...
  Lsn mark_after = 0;                // ... if it is later than this, a power cut is noticed
  Lsn committed_lsn = 0;             // last mutation applied
  Lsn bulk_lsn = 0;                  // last applied mutation whose bytes are not in the journal ...
  Lsn data_synced_lsn = 0;           // ... and the last one that the data file has on the disk
  Lsn durable_record_lsn = 0;        // the last DurableRecord, which may have failed
  std::uint64_t durable_length = 0;  // this much survives a power cut
  std::uint64_t hole_end = 0;        // zeros before this offset may be a gap that no record covers
  Holes holes;
  SkippedRanges skipped;

  bool current = false;     // it has taken a version or a mutation from a primary since the store was opened
  bool leaving = false;     // its files are being moved into or out of quarantine
  bool superseded = false;  // by a move: the replica that counts is on another disk
  std::unique_ptr<Activity> activity;
  std::shared_ptr<Copy> copy;

  // There is a replica, or at least a promise or an unfinished copy.
  bool known() const { return version.value != 0 || promised.value != 0 || (copy && !copy->dropped); }
  bool dirty() const { return lsn > meta_lsn; }
  // A record later than the metadata file is on the disk, so the start after a power cut knows that bytes may be lost.
  bool marked() const { return marked_lsn > mark_after; }
  bool bulk_unsynced() const { return bulk_lsn > data_synced_lsn; }
  std::uint32_t tail() const { return length % kBlockSize == 0 || checksums.empty() ? 0 : checksums.back(); }
};

// From the metadata file or the index, without checksums and append records.
std::unique_ptr<Chunk> chunk_of(const ChunkMeta& meta);
std::unique_ptr<Chunk> chunk_of(const IndexedChunk& indexed);
// The contents of the metadata file, without checksums and append records.
ChunkMeta state_of(const Chunk& chunk);

}  // namespace gfs::chunkserver
