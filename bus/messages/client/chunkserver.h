// Client -> chunkserver: pushes data along the chain, orders writes and appends, and reads.
//
// Checksums on the wire are plain CRC32C. A range is cut at the chunk's 64 KiB block borders, and each piece has one:
// range [100000, 200000) has the pieces [100000,131072) [131072,196608) [196608,200000), so three checksums.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Pushes a fragment (at most 1 MiB) to the first member of the chain, on the data conversation (PUSH/PULL). The member
// removes itself from `chain` and forwards the message before it reads the bytes. Each member stages the fragment under
// (client, sequence) until the order with this id has been applied, or until it expires. There is no answer: WriteChunk
// has one.
struct PushFragment {
  static constexpr std::string_view kind = "chunk.push";
  static constexpr Roles senders = kWriters | kChunkserver;
  RequestId id;  // of the WriteChunk or AppendChunk that will follow
  ChunkHandle handle;
  std::uint64_t offset = 0;  // in the chunk; for an append, which has no offset yet: in the append
  std::uint32_t part = 0;    // for an append over 1 MiB: the number of the piece; all but the last have 1 MiB
  std::vector<std::uint32_t> crcs;
  std::vector<std::string> chain;  // data addresses of the members after the receiver
  std::vector<ServerId> servers;   // the same members; empty: the sender does not name them
  Bytes payload;
  GFS_FIELDS(id, handle, offset, part, crcs, chain, servers);
};

// To the primary, before a push that exceeds its writer's window: waits until the members have room for it. The
// reservation ends with the write or append that has the same RequestId. It is optional, and changes no data.
//   not_primary, stale_version, lease_lost: as for WriteChunk
struct ReservePush {
  static constexpr std::string_view kind = "chunk.reserve";
  static constexpr Roles senders = kWriters;
  static constexpr Duration longest = kLongestCopy;
  Places places() const { return {.part = Places::Part{.handle = handle, .changes = true}}; }
  struct Reply {
    bool full = false;  // an append of this size will not fit, so its request needs no bytes
    GFS_FIELDS(full);
  };
  ChunkHandle handle;
  Version version;
  std::uint64_t size = 0;
  GFS_FIELDS(handle, version, size);
};

// What a writer needs for flow control.
struct WriteLoad {
  std::uint64_t disk_us = 0;        // how long the mutation waited for the slowest member's disk
  std::uint32_t writers = 0;        // that have pushed bytes to the primary's server recently
  std::uint64_t window = 0;         // the bytes that the server can stage for each of them
  std::uint64_t round_trip_us = 0;  // from the primary to the most distant member, on an idle network
  GFS_FIELDS(disk_us, writers, window, round_trip_us);
};

// To the primary, right after the push: give the fragment with this RequestId (in the envelope) its place in the order,
// and apply it on every member. A repeat joins the write that runs, or gets its answer again.
//   missing_data: no member is forwarding the bytes; unless they are still leaving, push them again under the same id
//   not_primary, stale_version, lease_lost: ask the master for the new primary
//   replica_failed: some member did not confirm; the write may have happened
//   invalid_argument: this id had other content before
//
// A client that is about to sync sets `more` in all its writes but the last, and `sync` in the last one. The primary
// orders them together, so that they share one sync. Both are hints: without `synced`, a SyncChunk must follow.
struct WriteChunk {
  static constexpr std::string_view kind = "chunk.write";
  static constexpr Roles senders = kWriters;
  static constexpr Duration longest = kLongestCall;
  Places places() const { return {.part = Places::Part{handle, offset, offset + size, true}}; }
  struct Reply {
    Serial serial;
    std::uint64_t length = 0;    // of the chunk, after this write
    bool synced = false;         // this write and all with lower serials are on every member's disk
    bool takes_payload = false;  // this server accepts the bytes in the request, instead of a push
    WriteLoad load = {};
    GFS_FIELDS(serial, length, synced, takes_payload, load);
  };
  ChunkHandle handle;
  Version version;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  std::uint32_t digest = 0;  // CRC32C over the fragment's checksums (as little-endian words): identifies the content
  std::uint64_t floor = 0;   // this client gave up all its writes here with a lower sequence: expired
  bool more = false, sync = false;
  std::vector<std::uint32_t> crcs = {};  // only with payload
  Bytes payload = {};
  // The file has no name yet, so this is never reported as an overwrite. Such a report could arrive after the file is
  // complete, and would drop its ETag.
  bool unnamed = false;
  // No bytes follow: the part of the range that the chunk has becomes a hole. The range may be as large as the chunk.
  bool punch = false;
  GFS_FIELDS(handle, version, offset, size, digest, floor, more, sync, crcs, unnamed, punch);
};

// To the primary: append records, atomically and each exactly once. The primary chooses the offset, which is the same
// on every member.
//
// A batch has records of one client, with consecutive sequences that start at the envelope's request id. It is ordered,
// applied and answered as one, and record i follows record i - 1 in the chunk. A small batch carries its bytes
// (payload); a larger one is pushed before, in parts of 1 MiB under the same id. A repeat must have the same first
// sequence, sizes and digest. Retries go to the chunk of the first try until it answers: only that chunk knows whether
// it has the batch.
//   sealed: this chunk takes no more appends and does not have the batch; ask for the next chunk (LocateForAppend)
//   missing_data: push the bytes again, or send them in the message
//   out_of_sequence: the append `previous` is not here; nothing was written
//   record_expired: the batch is older than the records that are kept; it is never executed (again)
//   invalid_argument: this id had other content before
//   not_primary, stale_version, lease_lost, replica_failed: as for WriteChunk
//
// A conditional append gives `size` and `at` instead of `sizes`.
//   conflict: the file does not end at `at`; the message has the real end
struct AppendChunk {
  static constexpr std::string_view kind = "chunk.append";
  static constexpr Roles senders = kWriters;
  static constexpr Duration longest = kLongestCall;
  Places places() const { return {.part = Places::Part{.handle = handle, .changes = true}}; }
  struct Reply {
    std::uint32_t index = 0;   // chunk number in the file; for a repeat it may be an earlier chunk than the one asked
    std::uint64_t offset = 0;  // of the first record, in that chunk
    std::uint64_t length = 0;  // of the chunk, after it
    bool repeat = false;       // the batch had been applied before
    std::uint32_t other_size = 0;  // of a file job's first result, if this repeat has other content
    Serial synced = {};            // with `sync`: the serial of this append, if it is on every member's disk; else 0
    WriteLoad load = {};
    std::uint32_t other_digest = 0;  // of that first result; 0: unknown
    GFS_FIELDS(index, offset, length, repeat, other_size, synced, load, other_digest);
  };
  ChunkHandle handle;
  Version version;
  std::vector<std::uint32_t> sizes;  // of the records, in order; at most 4096, and at most 1 MiB if there are several
  std::uint32_t digest = 0;          // CRC32C over the checksums of the batch, cut into 64 KiB pieces from its start
  std::uint64_t previous = 0;        // this client's last append here without a known outcome (sequence); 0: none
  std::int64_t asked_ms = 0;         // the master's time when this batch was first tried (the same on every try)
  std::vector<std::uint32_t> crcs;   // only with payload: of its 64 KiB pieces
  Bytes payload;
  std::uint32_t size = 0;  // of the one record of a conditional append; 0: the append is unconditional
  std::uint64_t at = 0;    // with `size`: the offset in the file that the record must get
  bool sync = false;       // as in WriteChunk
  GFS_FIELDS(handle, version, sizes, digest, previous, asked_ms, crcs, size, at, sync);
};

// Asks what a replica holds: version, serial and the checksums of its blocks. For `chunk info|verify` and for resyncs.
struct InspectChunk {
  static constexpr std::string_view kind = "chunk.inspect";
  static constexpr Roles senders = kAnyClient | kChunkserver;
  static constexpr Duration longest = kLongestCall;
  // The reply describes the whole chunk, so a ticket for a part of a pack is not enough.
  Places places() const { return {.part = Places::Part{handle, 0, UINT64_MAX, records}}; }
  struct Reply {
    Version version;  // the last version in which it was equal to all members
    Version fence;    // it refuses mutations of any older version
    Serial serial;
    std::uint64_t length = 0;
    bool sealed = false, suspect = false, damaged = false;
    bool distrusted = false;               // every block verifies, but the other replicas had other content
    std::vector<std::uint32_t> checksums;  // CRC32C per 64 KiB block
    std::vector<std::uint32_t> bad;        // with `verify`: blocks whose bytes do not match
    std::vector<std::uint64_t> hashes;     // with `verify`: XXH3 per block; none if the chunk changed meanwhile
    std::uint32_t records_digest = 0;      // of the append records
    Bytes payload;                         // with `records`: these records (chunkserver/format/append_records.h)
    bool mutating = false;  // this is the primary, and members may differ because mutations are on their way
    std::vector<std::uint32_t> holes = {};  // with `holes`: the blocks that are holes, in order
    GFS_FIELDS(version, fence, serial, length, sealed, suspect, damaged, distrusted, checksums, bad, hashes,
               records_digest, mutating, holes);
  };
  ChunkHandle handle;
  bool verify = false;   // read every byte
  bool records = false;  // with the append records
  bool holes = false;
  GFS_FIELDS(handle, verify, records, holes);
};

// Reads at most 1 MiB. The server verifies every block of the range before it sends anything.
//   lease_lost: the server had no contact with the master for so long that another may have replaced it
//   stale_version: this replica is older than `version`, or not a member
//   corrupt: a block does not verify (the message names it); try another replica
struct ReadChunk {
  static constexpr std::string_view kind = "chunk.read";
  static constexpr Roles senders = kAnyClient | kChunkserver;
  static constexpr Duration longest = kLongestCall;
  Places places() const { return {.part = Places::Part{handle, offset, offset + size}}; }
  struct Reply {
    std::vector<std::uint32_t> crcs;  // of the pieces of [offset, offset + payload size)
    std::uint64_t length = 0;         // of the chunk, as far as it is committed; the payload ends there
    Version version;
    bool sealed = false;
    Bytes payload;
    bool in_doubt = false;      // `length` is only the request's `synced`; more bytes may have been acknowledged
    std::uint64_t disk_us = 0;  // how long the read waited for the disk
    // This many bytes at the end of the payload begin with zeros that a write in flight may still replace.
    std::uint64_t unsettled = 0;
    GFS_FIELDS(crcs, length, version, sealed, in_doubt, disk_us, unsettled);
  };
  ChunkHandle handle;
  Version version;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  bool stale_ok = false;  // also from a replica that had no contact with its master for longer than the lease
  // The range is in a file's part of a pack. Such bytes never change, so a replica in doubt serves them if it has them.
  bool packed = false;
  // From ChunkLayout. A replica that is in doubt, or does not know the committed length, still serves these bytes.
  std::int64_t synced = -1;
  GFS_FIELDS(handle, version, offset, size, stale_ok, packed, synced);
};

// To the primary: write everything that was acknowledged so far to the disks of every member (fsync).
struct SyncChunk {
  static constexpr std::string_view kind = "chunk.sync";
  static constexpr Roles senders = kWriters | kMaster;
  static constexpr Duration longest = kLongestCall;
  Places places() const { return Places::of_chunk(handle); }
  struct Reply {
    std::uint64_t length = 0;
    GFS_FIELDS(length);
  };
  ChunkHandle handle;
  Version version;
  GFS_FIELDS(handle, version);
};

// Asks for the current length of the chunk. A secondary that does not know it asks the primary.
//
// With `wait_ms` the answer comes when more than `known` bytes are committed, when the chunk is sealed, or when the
// time is over: a client that follows a file need not poll. The primary answers at once, a secondary when it learns of
// it.
//   overloaded: too many requests wait here
struct ChunkLength {
  static constexpr std::string_view kind = "chunk.length";
  static constexpr Roles senders = kAnyClient | kMaster;
  static constexpr Duration longest = kLongestCall;
  Places places() const { return Places::of_chunk(handle); }
  struct Reply {
    std::uint64_t length = 0;  // as far as it is committed
    Version version;
    bool sealed = false;
    bool in_doubt = false;     // as in ReadChunk
    bool overwritten = false;  // without `wait_ms`: this server has yet to report an overwrite (ReportWritten)
    // With `holes`: the first block and the end of each hole, in order. The chunk's last block is never in one.
    std::vector<std::uint32_t> holes = {};
    GFS_FIELDS(length, version, sealed, in_doubt, overwritten, holes);
  };
  ChunkHandle handle;
  Version version;
  bool stale_ok = false;  // as in ReadChunk
  std::uint64_t known = 0;
  std::uint32_t wait_ms = 0;  // at most 30 s
  std::int64_t synced = -1;   // as in ReadChunk
  bool holes = false;         // only without `wait_ms`
  GFS_FIELDS(handle, version, stale_ok, known, wait_ms, synced, holes);
};

}  // namespace gfs::bus
