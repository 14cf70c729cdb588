// Chunkserver -> chunkserver: the replicas of a chunk. The primary activates a version, sends the mutations in serial
// order, and reports what is committed.
//
// How a version becomes active:
//   PrepareVersion   each member promises to refuse every older version, durably, and reports its state
//   MakeEqual        each member that differs from the most advanced one copies the difference from it (resync)
//   AdoptVersion     each member, now with equal content, stores the version durably; then the version is active
// A chunk that was never active (`virgin`) is empty on every member, and needs only AdoptVersion.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// The state of a replica. The most advanced one has the greatest (version, serial).
struct ReplicaState {
  Version version;  // the last version in which it was equal to all members; 0: none
  Serial serial;    // the last one applied in that version
  std::uint64_t length = 0;
  bool sealed = false;
  std::uint32_t digest = 0;  // over length, seal, block checksums and append records: equal states, equal digests
  bool suspect = false;      // bytes may have been lost in a power cut
  bool damaged = false;      // a block does not verify, or it is distrusted
  bool distrusted = false;   // every block verifies, but the other replicas had other content
  bool operator==(const ReplicaState&) const = default;
  GFS_FIELDS(version, serial, length, sealed, digest, suspect, damaged, distrusted);
};

// Fences the member: after the reply it applies no mutation of a version below `version`. Durable; idempotent.
//   stale_version: it has promised a newer version, or this one to another primary
struct PrepareVersion {
  static constexpr std::string_view kind = "replica.prepare";
  static constexpr Roles senders = kChunkserver;
  static constexpr Duration longest = kLongestCall;
  struct Reply {
    bool held = false;  // false: it has no replica of this chunk
    ReplicaState state;
    std::uint64_t unverified_length = 0;  // of its data file, if a damaged journal describes only a part of that
    bool journal_damaged = false;         // the replica is in doubt, and may lack even synced bytes
    GFS_FIELDS(held, state, unverified_length, journal_damaged);
  };
  ChunkHandle handle;
  Version version;
  ServerId primary;  // the sender
  GFS_FIELDS(handle, version, primary);
};

// Resyncs the member: it copies every block that differs from `source`, and the source's length, seal and append
// records. All of it takes effect at once, or nothing. Idempotent; a repeat joins the resync that runs.
//
// With `version`, that version was prepared here. The source is fenced, so its state does not change, and afterwards
// the states are equal. Without (0) it is a copy ahead of time, for a future member: it is kept aside and does not
// count until a MakeEqual with a version uses it.
//   stale_version: another version was prepared meanwhile
//   corrupt: the source's bytes do not verify
struct MakeEqual {
  static constexpr std::string_view kind = "replica.make_equal";
  static constexpr Roles senders = kChunkserver;
  static constexpr Duration longest = kLongestCopy;
  struct Reply {
    ReplicaState state;
    std::uint64_t copied = 0;  // bytes
    GFS_FIELDS(state, copied);
  };
  ChunkHandle handle;
  Version version;
  Member source;
  // No replica has a good copy of the source's bad blocks: they become bad here, too, unless this member has them.
  // Without it such blocks fail the resync (unavailable).
  bool as_it_is = false;
  GFS_FIELDS(handle, version, source, as_it_is);
};

// Stores the version durably on the member; its serials start at 1. Idempotent: a repeat gets the same answer.
//   stale_version: it has or has promised a newer version
//   conflict: its state is not `base`; resync it first
//   not_found: it has no replica, although the chunk is not virgin
struct AdoptVersion {
  static constexpr std::string_view kind = "replica.adopt";
  static constexpr Roles senders = kChunkserver;
  static constexpr Duration longest = kLongestCall;
  struct Reply {
    std::uint64_t length = 0;
    GFS_FIELDS(length);
  };
  ChunkHandle handle;
  Version version;
  ServerId primary;     // the sender
  bool virgin = false;  // the chunk was never active: a missing replica is an empty one, and `base` is ignored
  ReplicaState base;
  std::string address;              // of the primary, for AskCommitted
  std::vector<Address> peers = {};  // the data addresses of the other members, which pushed bytes may be forwarded to
  GFS_FIELDS(handle, version, primary, virgin, base, address, peers);
};

// Reads verified bytes of a replica, of whatever version, to resync another one. At most 1 MiB.
struct ReadReplica {
  static constexpr std::string_view kind = "replica.read";
  static constexpr Roles senders = kChunkserver;
  static constexpr Duration longest = kLongestCall;
  struct Reply {
    std::vector<std::uint32_t> crcs;  // of the pieces
    std::uint64_t length = 0;
    Bytes payload;
    std::uint32_t written_zeros = 0;  // bit i: block i of the payload has only zeros, but is no hole
    GFS_FIELDS(crcs, length, written_zeros);
  };
  ChunkHandle handle;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  GFS_FIELDS(handle, offset, size);
};

enum class MutationKind : std::uint8_t {
  write = 1,
  append = 2,
  seal = 3,            // ends appends; the length is final
  import_records = 4,  // takes over the append records of the file's previous chunk (payload)
  truncate = 5,        // to `offset` bytes
  punch = 6,           // makes a hole of `size` bytes, and keeps the length
};

// Applies mutation `serial` on the member. It writes nothing unless version, primary and serial are the expected ones.
// A serial that it has applied before gets the same answer. The bytes are the staged fragment `id`, or in the message.
//   out_of_order: another serial is next (the message names it)
//   stale_version
//   not_primary: the sender is not the primary
//   missing_data: the fragment is not here; the primary repeats the order with payload and crcs
struct ApplyWrite {
  static constexpr std::string_view kind = "replica.apply";
  static constexpr Roles senders = kChunkserver;
  static constexpr Duration longest = kLongestCall;
  struct Reply {
    Serial serial;
    std::uint64_t length = 0;
    bool synced = false;                     // everything up to `serial` is on the member's disk
    std::uint64_t push_us = 0, disk_us = 0;  // how long it waited for the pushed bytes, and then for the disk
    GFS_FIELDS(serial, length, synced, push_us, disk_us);
  };
  ChunkHandle handle;
  Version version;
  ServerId primary;
  Serial serial;
  Serial committed;  // all members have every serial up to this one
  RequestId id;
  MutationKind what = MutationKind::write;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  std::uint32_t digest = 0;
  std::uint32_t count = 0;          // append: records in the batch
  std::uint32_t index = 0;          // append: the chunk's number in its file
  std::int64_t time_ms = 0;         // append, import: the master's time; truncate: TruncateChunk::ctime_ns
  std::vector<std::uint32_t> crcs;  // only with payload; for an append: of its pieces from its start
  Bytes payload;                    // the bytes, if they are in the message
  bool sync = false;                // saves a SyncReplica if the reply says `synced`
  GFS_FIELDS(handle, version, primary, serial, committed, id, what, offset, size, digest, count, index, time_ms, crcs,
             sync);
};

// Several orders to one member, for any chunks: a primary sends the orders of one turn of its loop in one message. Each
// has its own outcome. The payload has the bytes of the orders, one after the other.
struct ApplyBatch {
  static constexpr std::string_view kind = "replica.apply_batch";
  static constexpr Roles senders = kChunkserver;
  static constexpr Duration longest = kLongestCall;
  struct Reply {
    std::vector<std::uint64_t> lengths;      // as in ApplyWrite::Reply, by order
    std::vector<std::uint16_t> codes;        // 0: applied
    std::vector<std::string> texts;          // of the errors
    std::uint64_t synced = 0;                // bit i: ApplyWrite::Reply::synced of order i
    std::uint64_t push_us = 0, disk_us = 0;  // the longest of any order
    GFS_FIELDS(lengths, codes, texts, synced, push_us, disk_us);
  };
  std::vector<ApplyWrite> orders;    // at most 64
  std::vector<std::uint32_t> sizes;  // bytes of each order in the payload; 0: they are staged, or there are none
  Bytes payload;
  GFS_FIELDS(orders, sizes);
};

// Writes everything up to `serial` to disk (fsync). out_of_order: `serial` has not been applied yet.
struct SyncReplica {
  static constexpr std::string_view kind = "replica.sync";
  static constexpr Roles senders = kChunkserver;
  static constexpr Duration longest = kLongestCall;
  struct Reply {
    std::uint64_t length = 0;
    GFS_FIELDS(length);
  };
  ChunkHandle handle;
  Version version;
  Serial serial;
  GFS_FIELDS(handle, version, serial);
};

// Cast by the primary when no order follows soon: all members have every serial up to this one.
struct Committed {
  static constexpr std::string_view kind = "replica.committed";
  static constexpr Roles senders = kChunkserver;
  using Reply = Done;
  ChunkHandle handle;
  Version version;
  Serial serial;
  GFS_FIELDS(handle, version, serial);
};

// Asks the primary what is committed: a member does so when a client reads bytes that it has applied but does not know
// as committed.
//   not_primary, stale_version, lease_lost: as for WriteChunk
struct AskCommitted {
  static constexpr std::string_view kind = "replica.ask_committed";
  static constexpr Roles senders = kChunkserver;
  static constexpr Duration longest = kLongestCall;
  struct Reply {
    Serial serial;
    std::uint64_t length = 0;  // of the chunk at that serial
    GFS_FIELDS(serial, length);
  };
  ChunkHandle handle;
  Version version;
  GFS_FIELDS(handle, version);
};

// Member -> primary, as a cast: the sender is still forwarding the bytes of these requests, so they are not lost.
struct Forwarding {
  static constexpr std::string_view kind = "replica.forwarding";
  static constexpr Roles senders = kChunkserver;
  using Reply = Done;
  std::vector<RequestId> ids;
  GFS_FIELDS(ids);
};

}  // namespace gfs::bus

MSGPACK_ADD_ENUM(gfs::bus::MutationKind)
