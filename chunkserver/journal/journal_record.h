// Journal records: a chunkserver writes down each change before it makes it. This file defines the records and their
// place in a segment.
//
// A segment is `journal/<16 hex of its first lsn>.log`: a header {magic, format, first lsn, boot id, flags}, then
// records:
//
//   { u32 magic, u32 body size, u64 lsn, u32 written, u32 durable, u32 crc, u32 zero }  body, padded with zeros to 8
//   bytes
//
// The checksum covers the record's place, too, so old bytes at another place are not taken for records. `written` and
// `durable` say how much of the segment was in the file, and how much was on the disk, when this record was written. A
// hole before an offset that a later record calls durable is damage. Any other hole is the torn end that a crash left.
//
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "chunkserver/format/chunk_format.h"

namespace gfs::chunkserver {

using bus::MutationKind;

// `previous`, in every record that changes a chunk: the last mutation that this one builds on. Mutations between the
// two failed.

// The chunk is held at this version from now on. `created`: the disk had nothing of this chunk before, so it need not
// have a metadata file. Without `created`, a chunk of which nothing else is found is lost, not empty.
struct AdoptRecord {
  ChunkHandle handle;
  Version version;
  ServerId primary;
  Lsn previous = 0;
  bool created = false;
};

// Nothing of an older version is applied from now on.
struct PromiseRecord {
  ChunkHandle handle;
  Version version;
  ServerId primary;
  Lsn previous = 0;
  bool created = false;
};

// A mutation that is about to be made.
struct IntentRecord {
  ChunkHandle handle;
  Version version;
  Serial serial;
  RequestId id;
  Lsn previous = 0;
  MutationKind what = MutationKind::write;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  std::uint32_t digest = 0;
  std::uint32_t count = 0;
  std::uint32_t index = 0;
  std::int64_t time_ms = 0;
  std::uint64_t length = 0;  // of the chunk, after the mutation
  std::uint32_t first_block = 0;
  std::vector<std::uint32_t> checksums;  // of the blocks from first_block on, after the mutation; salted on disk
  bool carries_bytes = false;
  Bytes bytes;  // decoded: shares the segment's memory
};

// A copy takes effect: from now on this is the chunk. Until a DurableRecord follows, the blocks marked in `copied` must
// still be moved from the copy's own file, and the data file must be truncated to `length`. `created`: the chunk begins
// here as a fork of another one. There was nothing of it before; its bytes are on the disk in its .fork file, which
// must still be renamed; no block is marked in `copied`.
struct InstallRecord {
  ChunkHandle handle;
  Version version;
  Serial serial;
  ServerId primary;
  Lsn previous = 0;
  std::uint64_t length = 0;
  bool sealed = false;
  bool created = false;
  std::vector<std::uint32_t> checksums;  // of all blocks; salted on disk
  std::vector<bool> copied;              // one per block
  std::uint32_t records_size = 0;
  Bytes records;  // AppendRecords::encode(), stored after the body. Decoded: shares the segment's memory
};

// All changes of the chunk up to this lsn are in its data file, on the disk.
struct DurableRecord {
  ChunkHandle handle;
  Lsn through = 0;
};

// Everything of the chunk up to this lsn is on the disk, and its next change puts a record on the disk before it counts.
// So if a power cut leaves no later record of the chunk, it has lost nothing.
struct SyncedRecord {
  ChunkHandle handle;
  Lsn through = 0;
};

struct DamageRecord {
  ChunkHandle handle;
};

// The chunk is damaged although its blocks may verify: only a copy from another replica repairs it.
struct DistrustRecord {
  ChunkHandle handle;
};

// All blocks verify again.
struct RepairRecord {
  ChunkHandle handle;
};

// The chunk may have lost bytes in a power cut.
struct SuspectRecord {
  ChunkHandle handle;
};

using JournalRecord = std::variant<AdoptRecord, IntentRecord, DurableRecord, DamageRecord, PromiseRecord, InstallRecord,
                                   SuspectRecord, RepairRecord, DistrustRecord, SyncedRecord>;

inline constexpr std::uint64_t kSegmentMagic = 0x314e524a53464721;
inline constexpr std::uint32_t kRecordMagic = 0x31524a47;
inline constexpr std::uint32_t kJournalFormat = 2;
inline constexpr std::size_t kSegmentHeaderSize = 64;
inline constexpr std::size_t kRecordHeaderSize = 32;
static_assert(kRecordHeaderSize == 4 + 4 + 8 + 4 + 4 + 4 + 4);
inline constexpr std::size_t kRecordBodyMax = kFragmentMax + (64u << 10);

std::string journal_path(Lsn first);

// What the program that writes a segment does.
inline constexpr std::uint32_t kKeepsIndex = 1;   // it strikes changed chunks from the index
inline constexpr std::uint32_t kMarksSynced = 2;  // it writes SyncedRecords, and keeps their promise
inline constexpr std::uint32_t kMarksEnd = 4;     // it maintains the file `journal_end`
std::string encode_segment_header(Lsn first, const std::string& boot_id, std::uint32_t does = kKeepsIndex);
// The body without the carried bytes or append records, which follow it unchanged.
std::string encode_record(const JournalRecord& record);
// Appends header, body and padding, ready to be written at `position` of the segment.
struct RecordPlace {
  Lsn segment = 0;
  std::uint64_t position = 0;
  Lsn lsn = 0;
  std::uint32_t written = 0;
  std::uint32_t durable = 0;
};
void append_record(std::string& out, const RecordPlace& place, std::string_view body, std::string_view bytes);
std::string frame_record(const RecordPlace& place, std::string_view body, std::string_view bytes);
// The number of bytes that a record occupies in the segment.
std::size_t framed_size(std::size_t body_size);

struct SegmentContents {
  struct Entry {
    Lsn lsn = 0;
    JournalRecord record;
  };
  std::vector<Entry> entries;
  std::uint64_t end = 0;      // bytes after this offset are a torn end
  std::uint64_t durable = 0;  // this much was on the disk when the last record was written
  bool torn = false;
  bool only_zeros = false;   // the torn end has only the zeros that the journal keeps ahead of its records
  bool marks_synced = true;  // false: an older program began it, which makes earlier SyncedRecords void
  bool this_boot = false;    // the machine has not restarted since this segment began, so no written bytes were lost
};

// Whether the program that wrote the segment also struck changed chunks from the index. Older programs had no index.
bool keeps_index(Lsn first, const Bytes& header);

// Whether the header is intact, and from a program that does not know `journal_end`.
bool ignores_end(Lsn first, const Bytes& header);
// The process ended while it began this segment: there is no valid header, and nothing after it.
bool never_begun(Lsn first, const Bytes& bytes);

// corrupt: names path, offset and lsn of a failed check that cannot be a torn end. wrong_version.
Result<SegmentContents> read_segment(const std::string& path, Lsn first, const Bytes& bytes, const std::string& boot_id,
                                     bool last);
// Returns every intact record of a damaged segment.
SegmentContents salvage_segment(Lsn first, const Bytes& bytes);
// Returns the size of the intact header and records with which `piece` begins. It is from `offset` of the segment.
std::uint64_t intact_size(Lsn first, std::uint64_t offset, const Bytes& piece);

}  // namespace gfs::chunkserver
