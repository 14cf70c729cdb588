// Chunkserver -> master: registration, heartbeats and reports. Master -> chunkserver: orders, on the same connection.
#pragma once

#include "bus/messages/log_position.h"
#include "bus/messages/types.h"

namespace gfs::bus {

// How far a disk has come, to tell when it was put back from an older image. The master remembers it: a disk that comes
// from another generation than the last one that the master heard of, or lacks records of the journal that it had then,
// is older. A generation is a random number that a disk gets at each start.
struct DiskProgress {
  DiskId disk;
  std::uint64_t before = 0;  // the last generation that a master has confirmed; 0: none
  std::uint64_t generation = 0;
  std::uint64_t written = 0, synced = 0;  // the last records of the journal in its files, and on the disk
  bool same_boot = false;                 // the machine has not restarted since `before`: what was written is there
  bool doubted = false;                   // the disk is known to be older, and all its replicas are in doubt
  GFS_FIELDS(disk, before, generation, written, synced, same_boot, doubted);
};

inline constexpr std::size_t kServerNameMax = 64;

// Registers the server: the first message of its process, and again after a heartbeat that was answered as unknown.
//   wrong_cluster
//   in_use: another live server has this id
//   unreachable: the master or a member cannot dial the advertised address, or another server answers there
//   invalid_argument: the advertised address works only on one machine, but the servers are on several
//   refused: the server has seen a longer log than the master's, or a different one
struct RegisterServer {
  static constexpr std::string_view kind = "server.register";
  static constexpr Roles senders = kChunkserver;
  struct Reply {
    ClusterId cluster;
    std::uint64_t lease_ms = 60000;  // a session lasts this long from the sending of an answered heartbeat
    std::uint64_t heartbeat_ms = 1000;
    std::uint32_t report_page = 4096;  // chunks in one page of a report
    std::uint64_t term = 0, index = 0;
    std::int64_t now_ms = 0;  // the master's time; never goes back
    std::uint64_t epoch = 1;  // with term and index: the durable end of the log
    std::uint32_t check = 0;  // of the entry at index (LogPosition)
    // These disks are older than the master remembers. The server is not registered: it puts all replicas on them in
    // doubt, and registers again.
    std::vector<DiskId> restored;
    std::vector<DiskId> confirmed;    // the master remembers the present generation of these disks
    bool compares = false;            // the master will send ReadPositions::compared for this session
    std::int64_t append_lead_ms = 0;  // appends are dated this much later than `now_ms`
    GFS_FIELDS(cluster, lease_ms, heartbeat_ms, report_page, term, index, now_ms, epoch, check, restored, confirmed,
               compares, append_lead_ms);
  };
  ServerId server;
  SessionId session;          // of this process
  std::string control, data;  // advertised addresses
  std::string rack;
  std::uint64_t capacity = 0, used = 0, free = 0, chunks = 0;
  LogPosition seen = {};  // the furthest that it has ever seen
  // The two ends of its connection to the master (Bus::Ends): equal on one machine. Empty: not known.
  std::string here = {}, there = {};
  std::vector<DiskProgress> progress;  // of the disks in use, at most 64
  std::string name = {};               // for people
  GFS_FIELDS(server, session, control, data, rack, capacity, used, free, chunks, seen, here, there, progress, name);
};

// Shows that the server is alive, and extends its session. refused: as for RegisterServer.
struct Heartbeat {
  static constexpr std::string_view kind = "server.heartbeat";
  static constexpr Roles senders = kChunkserver;
  struct Reply {
    bool known = true;  // false: register and report everything again (the master restarted, or lost the server)
    std::uint64_t term = 0, index = 0;
    std::int64_t now_ms = 0;
    std::uint64_t epoch = 1;
    std::uint32_t check = 0;
    std::string host = {};                  // as in Hello::Reply
    std::vector<std::string> masters = {};  // as in Hello::Reply: the group may have grown
    std::int64_t append_lead_ms = 0;        // as in RegisterServer::Reply
    std::int64_t collected_goal = 0;        // `collected_bytes` once the server's known garbage is in quarantine
    GFS_FIELDS(known, term, index, now_ms, epoch, check, host, masters, collected_goal, append_lead_ms);
  };
  // How fast a member (or the sender itself) carries out the orders of the sender as primary: the median of the last
  // times.
  struct Pace {
    ServerId server;
    std::uint64_t us = 0;
    GFS_FIELDS(server, us);
  };
  // A chunk of which the sender is the primary, and whose writers have had to wait since the last heartbeat.
  struct Delay {
    ChunkHandle handle;
    bool advances = false;  // its mutations complete, or their bytes are moving
    bool network = false;   // they have waited for something other than a disk
    GFS_FIELDS(handle, advances, network);
  };
  static constexpr std::size_t kDelaysMax = 64;
  ServerId server;
  SessionId session;
  std::uint64_t capacity = 0, used = 0, free = 0, chunks = 0;
  bool leaving = false;  // the server stops cleanly
  LogPosition seen = {};
  // Replicas in quarantine, and the time when the oldest came there (the master's time).
  std::uint64_t quarantined = 0, quarantined_bytes = 0;
  std::int64_t quarantined_since_ms = 0;
  std::vector<Pace> paces;  // at most 256
  // One per data directory. `capacity`, `used` and `free` above are sums over those that take chunks: 0 free if none
  // does.
  std::vector<DiskInfo> disks;
  std::vector<DiskProgress> progress;
  std::int64_t wall_ms = 0;  // the server's wall clock; 0: not told
  std::vector<Delay> delays = {};
  std::uint64_t disk_us = 0;     // how long operations on its slowest disk take at present
  bool disk_impaired = false;    // the load does not explain that time
  bool disks_stalled = false;    // none of them answers
  std::uint64_t link_rate = 0;   // the result of a recent TestLink, for the next leader; 0: none
  std::int64_t appended_ms = 0;  // a chunk refuses new writers, because it remembers appends up to this future time
  std::int64_t collected_bytes = -1;  // all that this process has quarantined for a master; -1: not told
  std::int64_t collected_goal = 0;    // from the last reply, for the next leader
  GFS_FIELDS(server, session, capacity, used, free, chunks, leaving, seen, quarantined, quarantined_bytes,
             quarantined_since_ms, paces, disks, progress, wall_ms, delays, disk_us, disk_impaired, disks_stalled,
             link_rate, collected_bytes, collected_goal, appended_ms);
};

// Reports one page of the replicas on the server, by handle; idempotent. After the last page the master knows that
// replicas which were not in the report are missing.
struct ReportChunks {
  static constexpr std::string_view kind = "server.report_chunks";
  static constexpr Roles senders = kChunkserver;
  struct Held {
    ChunkHandle handle;
    Version version;
    std::uint64_t length = 0;
    bool damaged = false;
    bool suspect = false;  // bytes may have been lost in a power cut
    bool sealed = false;
    GFS_FIELDS(handle, version, length, damaged, suspect, sealed);
  };
  struct Reply {
    bool known = true;
    GFS_FIELDS(known);
  };
  ServerId server;
  SessionId session;
  std::vector<Held> chunks;  // ascending handles, greater than `after`
  ChunkHandle after;         // last handle of the previous page; 0 on the first
  bool last = true;
  GFS_FIELDS(server, session, chunks, after, last);
};

// Reports a block that failed its checksum: the replica is not read and does not count until it is repaired. With
// `mended` it reports that every block verifies again.
struct ReportDamage {
  static constexpr std::string_view kind = "server.report_damage";
  static constexpr Roles senders = kChunkserver;
  using Reply = Done;
  ServerId server;
  SessionId session;
  ChunkHandle handle;
  std::uint32_t block = 0;
  std::string reason;
  bool mended = false;
  GFS_FIELDS(server, session, handle, block, reason, mended);
};

// Reports a failed member: the primary names a member of its configuration (or itself) that failed a mutation. The
// answer comes when the master has decided. It has a newer version if the configuration changed (Configure follows
// separately), else the version of the report.
//   unavailable: the configuration cannot change now, as too few members would be left
struct AccuseMember {
  static constexpr std::string_view kind = "server.accuse";
  static constexpr Roles senders = kChunkserver;
  struct Reply {
    Version version;  // the chunk's, now
    GFS_FIELDS(version);
  };
  ServerId server;  // the sender
  SessionId session;
  ChunkHandle handle;
  Version version;
  ServerId accused;        // the reported member
  std::uint16_t code = 0;  // of the error (base/result.h)
  bool confessed = false;  // the member itself answered with an error (no_space, corrupt, suspect, ...)
  std::string reason;
  GFS_FIELDS(server, session, handle, version, accused, code, confessed, reason);
};

// Reports that every member of this version has sealed the chunk. The master logs it before it answers. Idempotent.
//   stale_version: the chunk has a newer configuration
struct ChunkSealed {
  static constexpr std::string_view kind = "server.chunk_sealed";
  static constexpr Roles senders = kChunkserver;
  using Reply = Done;
  ServerId server;
  SessionId session;
  ChunkHandle handle;
  Version version;
  std::uint64_t length = 0;
  GFS_FIELDS(server, session, handle, version, length);
};

// Order to an active primary: seal the chunk on every member after the mutations in flight, report it (ChunkSealed),
// then answer. Idempotent. Errors as for WriteChunk.
struct SealChunk {
  static constexpr std::string_view kind = "server.seal_chunk";
  static constexpr Roles senders = kMaster;
  static constexpr Duration longest = kLongestCall;
  struct Reply {
    std::uint64_t length = 0;
    GFS_FIELDS(length);
  };
  ChunkHandle handle;
  Version version;
  GFS_FIELDS(handle, version);
};

// Order to an active primary: cut the chunk to `length` bytes on every member, in order with the writes. A shorter
// chunk does not change. Idempotent: an order does nothing if its number is not above the last one that was carried
// out, so a late copy of it removes nothing that was written since. Errors as for WriteChunk.
// With the chunk size as its `length`, it only records `ctime_ns` (master/cluster/layout/change_stamp.h).
struct TruncateChunk {
  static constexpr std::string_view kind = "server.truncate_chunk";
  static constexpr Roles senders = kMaster;
  static constexpr Duration longest = kLongestCall;
  using Reply = Done;
  ChunkHandle handle;
  Version version;
  std::uint64_t length = 0;
  std::uint64_t number = 0;   // rises with each order to cut this chunk
  std::int64_t ctime_ns = 0;  // of the file before the truncation, for ReadOrigins; 0: the chunk records none
  GFS_FIELDS(handle, version, length, number, ctime_ns);
};

// Pads a chunk with zeros to `length` bytes, so that appends continue after a truncation that extended the file, and syncs
// it. It adds nothing to a chunk that is longer, that is sealed, or that was truncated by a request with a higher `number`.
struct ExtendChunk {
  static constexpr std::string_view kind = "server.extend_chunk";
  static constexpr Roles senders = kMaster;
  static constexpr Duration longest = kLongestCall;
  using Reply = Done;
  ChunkHandle handle;
  Version version;
  std::uint64_t length = 0;
  std::uint64_t number = 0;  // from the same sequence as TruncateChunk::number
  GFS_FIELDS(handle, version, length, number);
};

// Order to a future member: copy the chunk from a member ahead of time, and keep it aside. So little is left to copy
// when the configuration with this server becomes active. A repeat copies what has changed since.
struct CloneChunk {
  static constexpr std::string_view kind = "server.clone_chunk";
  static constexpr Roles senders = kMaster;
  static constexpr Duration longest = kLongestCopy;
  struct Reply {
    std::uint64_t copied = 0;  // bytes, this time
    GFS_FIELDS(copied);
  };
  ChunkHandle handle;
  Member source;
  std::uint64_t rate = 0;  // bytes a second at most; 0: no limit
  GFS_FIELDS(handle, source, rate);
};

// Order to a member of a chunk that several files share, before one of them is written to: make a copy-on-write copy
// under a new handle, on the same server. After the reply the server has the bytes, length, seal and append records of
// `source` also under `handle`, in version 1, durably. Only the frozen version named is copied, so that all members
// make the same copy. Idempotent; a repeat joins the copy that runs.
//   stale_version: the server has another version of the source
//   not_found
//   suspect, corrupt: the source on this server may not be copied
//   conflict: the server has or has promised something else under the new handle
struct CopyChunk {
  static constexpr std::string_view kind = "server.copy_chunk";
  static constexpr Roles senders = kMaster;
  static constexpr Duration longest = kLongestCall;
  struct Reply {
    std::uint64_t length = 0;
    std::uint32_t digest = 0;  // as in ReplicaState
    GFS_FIELDS(length, digest);
  };
  struct Part {
    std::uint64_t offset = 0, size = 0;
    GFS_FIELDS(offset, size);
  };
  ChunkHandle source;
  Version version;
  ChunkHandle handle;
  bool part = false;  // only `size` bytes from `offset` on: the new chunk begins with them
  std::uint64_t offset = 0, size = 0;
  InodeId inode = {};  // the file that gets the copy, which records its origin; 0: it records none
  std::uint32_t index = 0;
  std::vector<Part> parts = {};  // instead of `part`: the new chunk has these bytes, one part after the other
  GFS_FIELDS(source, version, handle, part, offset, size, inode, index, parts);
};

// Asks which files these chunks were copied for, and when they were last truncated. A restored master does not know the
// copies and truncations that came after its backup.
struct ReadOrigins {
  static constexpr std::string_view kind = "server.read_origins";
  static constexpr Roles senders = kMaster;
  static constexpr std::size_t kHandlesMax = 64;
  struct Copy {
    ChunkHandle handle;
    InodeId inode;
    std::uint32_t index = 0;
    ChunkHandle parent;  // the chunk that was copied
    ChunkHandle root;    // the oldest ancestor that the file had at this index
    GFS_FIELDS(handle, inode, index, parent, root);
  };
  struct Truncated {
    ChunkHandle handle;
    std::int64_t ctime_ns = 0;  // TruncateChunk::ctime_ns
    GFS_FIELDS(handle, ctime_ns);
  };
  struct Reply {
    std::vector<Copy> copies;  // without the chunks that are not held, or that record no origin
    std::vector<Truncated> truncated = {};
    GFS_FIELDS(copies, truncated);
  };
  std::vector<ChunkHandle> handles;
  GFS_FIELDS(handles);
};

// Stores what has happened to the journals of databases, for a master that is restored to an earlier state. A request
// without marks returns the stored ones.
struct MarkJournals {
  static constexpr std::string_view kind = "server.mark_journals";
  static constexpr Roles senders = kMaster;
  static constexpr std::size_t kMarksMax = 4096;  // a server keeps those that have changed last
  struct Mark {
    InodeId database;
    std::uint32_t companion = 0;  // 0: -journal, 1: -wal, 3: .wal
    std::uint64_t ended = 0;      // epoch << 48 | index of the last log entry that removed or emptied the journal
    std::int64_t applied_ns = 0;  // the journal's ctime when the database last changed
    std::uint64_t began = 0;      // as `ended`, of the last entry that created the journal
    std::size_t unused_fields() const { return began == 0 ? 1 : 0; }
    GFS_FIELDS(database, companion, ended, applied_ns, began);
  };
  struct Reply {
    std::vector<Mark> marks;
    GFS_FIELDS(marks);
  };
  std::vector<Mark> marks;
  GFS_FIELDS(marks);
};

// Asks how far these replicas have come. The server reads nothing from its disks for the answer.
struct ReadPositions {
  static constexpr std::string_view kind = "server.read_positions";
  static constexpr Roles senders = kMaster;
  static constexpr std::size_t kHandlesMax = 1024;
  struct Position {
    Version version;  // 0: the chunk is not held
    Serial serial;
    std::uint64_t length = 0;
    bool returned = false;  // the replica has not changed since its disk was opened
    bool withheld = false;  // it is behind the position that it was told to reach
    GFS_FIELDS(version, serial, length, returned, withheld);
    bool operator==(const Position&) const = default;
  };
  // The position that a replica must reach before it serves clients.
  struct Required {
    ChunkHandle handle;
    Version version;
    Serial serial;
    GFS_FIELDS(handle, version, serial);
  };
  struct Reply {
    std::vector<Position> positions;  // in the order of `handles`
    GFS_FIELDS(positions);
  };
  std::vector<ChunkHandle> handles;
  std::vector<Required> required = {};  // at most kHandlesMax
  SessionId compared = {};              // all replicas of this session have been compared with the other members
  GFS_FIELDS(handles, required, compared);
};

// Order to a primary: after the answer this process leads no version up to this one. No file has the chunk any more, or
// it will get another primary. Deletes nothing. With `settle` the primary takes no more mutations at once, and sends
// those in flight to all members before it answers, for at most 2 s.
struct ReleaseChunk {
  static constexpr std::string_view kind = "server.release_chunk";
  static constexpr Roles senders = kMaster;
  using Reply = Done;
  ChunkHandle handle;
  Version version;
  bool settle = false;
  GFS_FIELDS(handle, version, settle);
};

// Order: become the primary of this configuration. Fence every member, resync them, have them store the version, then
// answer: the version is active. Idempotent: an active primary answers at once.
//
// With `frozen` the primary takes no mutations in this version, and answers when every member has all earlier ones. An
// active version can be frozen, and then stays frozen.
//   conflict: this process cannot resume the version (it restarted since), or cannot unfreeze it; the master must grant
//   the next version
//   replica_failed: a member could not be reached, or refused (`why` and the message name it)
//   stale_version: a member has a newer version
//   suspect: every member that counts is in doubt, and `salvage` is not set
struct Configure {
  static constexpr std::string_view kind = "server.configure";
  static constexpr Roles senders = kMaster;
  static constexpr Duration longest = kLongestCopy;
  struct Reply {
    std::uint64_t length = 0;
    std::vector<ServerId> damaged;  // members with bad blocks when it became active, as no member had good ones
    GFS_FIELDS(length, damaged);
  };
  ChunkHandle handle;
  Version version;
  std::vector<Member> members;    // all of them, the receiver included
  bool virgin = false;            // the chunk was never active
  std::vector<ServerId> joining;  // the members without a replica yet; none of them is the base of a resync
  bool salvage = false;           // all replicas are in doubt: take the most advanced one as the base
  AckMode ack = AckMode::all;
  std::uint32_t index = 0;  // the chunk's number in its file
  // The file's previous chunk, if it took appends: its append records are imported before this chunk takes any.
  ChunkHandle before;
  Version before_version;
  std::vector<Member> before_members;
  bool frozen = false;
  std::uint64_t synced = 0;  // the part of the file's synced size that lies in this chunk, including holes
  GFS_FIELDS(handle, version, members, virgin, joining, salvage, ack, index, before, before_version, before_members,
             frozen, synced);
};

// Asks a server whether it can dial this address, and who answers there. Used when another server joins, and from time
// to time while it lives.
//   unreachable: names the address and the reason
struct ProbeAddress {
  static constexpr std::string_view kind = "server.probe_address";
  static constexpr Roles senders = kMaster;
  struct Reply {
    ServerId server;  // nil: the node that answered there is no chunkserver
    GFS_FIELDS(server);
  };
  std::string address;
  GFS_FIELDS(address);
};

}  // namespace gfs::bus
