// Garbage collection: the master finds replicas that no file needs, the chunkserver moves them to its quarantine, and
// deletes them there after some time. Operators can inspect and control it.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Why a replica is garbage.
enum class Garbage : std::uint8_t {
  orphan = 1,  // no file has the chunk any more
  stale = 2,   // an old replica; the chunk has all its members on other servers
};

// Replicas below this size free little space. They are collected last, and have a limit on bulk deletion of their own.
constexpr std::uint64_t large_replica_size(std::uint64_t chunk_size) { return chunk_size / 64; }

// Asks for one page of the replicas on the server, by handle. The master uses it to find garbage.
struct ListHeld {
  static constexpr std::string_view kind = "server.list_held";
  static constexpr Roles senders = kMaster | kAnyClient;
  struct Held {
    ChunkHandle handle;
    Version version;
    Version fence;  // the version that it has promised, at least `version`
    std::uint64_t length = 0;
    GFS_FIELDS(handle, version, fence, length);
  };
  struct Reply {
    std::vector<Held> chunks;  // ascending, greater than `after`
    bool last = true;
    std::int64_t followed_ms = -1;  // since when the server follows the present log epoch; -1: it does not know
    GFS_FIELDS(chunks, last, followed_ms);
  };
  ChunkHandle after;
  std::uint32_t limit = 1024;  // at most 4096
  GFS_FIELDS(after, limit);
};

// Order: move these replicas to the quarantine. The server refuses replicas that differ from the order, that are being
// copied or used, or that exceed its limit for a period, unless an operator allows more. Idempotent; deletes nothing.
struct CollectChunks {
  static constexpr std::string_view kind = "server.collect_chunks";
  static constexpr Roles senders = kMaster;
  struct Item {
    ChunkHandle handle;
    Version version;  // as in ListHeld
    Version fence;    // as in ListHeld
    Garbage why = Garbage::orphan;
    GFS_FIELDS(handle, version, fence, why);
  };
  enum class Done : std::uint8_t {
    quarantined = 1,
    gone = 2,     // the server has no such replica
    newer = 3,    // the server has or has promised another version
    busy = 4,     // it is being copied or used; try later
    refused = 5,  // over the limit, until an operator allows more or the period is over
    failed = 6,   // a disk error
  };
  struct Reply {
    std::vector<Done> done;             // by item
    std::int64_t collected_bytes = -1;  // as in Heartbeat, after this order
    GFS_FIELDS(done, collected_bytes);
  };
  std::vector<Item> items;  // at most 64
  std::uint64_t index = 0;  // the log index at which the master decided
  bool ordered = false;     // an operator named them: the limit is not for these
  GFS_FIELDS(items, index, ordered);
};

// Announces that the last file of each of these chunks has just been deleted. The server moves nothing, but sets credit
// aside for their collection (chunkserver/repair/quarantine_limit.h). It is sent once.
struct NoteDropped {
  static constexpr std::string_view kind = "server.note_dropped";
  static constexpr Roles senders = kMaster;
  static constexpr std::size_t kChunksMax = 1024;
  struct Reply {
    std::vector<std::uint64_t> lengths;  // by chunk; 0 if the server has no replica
    GFS_FIELDS(lengths);
  };
  std::vector<ChunkHandle> chunks;
  GFS_FIELDS(chunks);
};

// Clients send the next three to the master, which passes them to the named server, or to all that are up (nil).

// Lets a server collect `up_to` more chunks than its limit, for this time. Replaces an earlier allowance; 0 removes it.
struct AllowCollection {
  static constexpr std::string_view kind = "collection.allow";
  static constexpr Roles senders = kMaster | kClient | kAdmin;
  static constexpr bool for_admins = true;
  struct Reply {
    std::uint32_t servers = 0;
    GFS_FIELDS(servers);
  };
  ServerId server;
  std::uint64_t up_to = 0;
  std::uint64_t for_ms = 3600 * 1000;  // at most 7 days
  GFS_FIELDS(server, up_to, for_ms);
};

// Moves the youngest quarantined replica of the chunk back. It cannot be collected again for the quarantine's time.
//   not_found: the quarantine has none
//   already_exists: the server has a replica of the chunk
//   refused: the quarantined one is older than `at_least`
struct RestoreChunk {
  static constexpr std::string_view kind = "collection.restore";
  static constexpr Roles senders = kMaster | kClient | kAdmin;
  static constexpr bool for_admins = true;
  struct Reply {
    Version version;
    std::uint64_t length = 0;
    GFS_FIELDS(version, length);
  };
  ServerId server;
  ChunkHandle handle;
  // Set by the master if the server is a member: an older replica would wrongly count as having all acknowledged
  // writes.
  Version at_least;
  GFS_FIELDS(server, handle, at_least);
};

// Deletes replicas that have been in quarantine for at least this time, at most `limit` on each server.
struct PurgeQuarantine {
  static constexpr std::string_view kind = "collection.purge";
  static constexpr Roles senders = kMaster | kClient | kAdmin;
  static constexpr bool for_admins = true;
  struct Reply {
    std::uint64_t chunks = 0;
    std::uint64_t bytes = 0;
    bool more = false;
    GFS_FIELDS(chunks, bytes, more);
  };
  ServerId server;
  std::uint64_t older_than_ms = 0;
  std::uint32_t limit = 256;  // at most 256
  GFS_FIELDS(server, older_than_ms, limit);
};

// Asks a server directly for the contents of its quarantine.
struct ListQuarantine {
  static constexpr std::string_view kind = "collection.list";
  static constexpr Roles senders = kMaster | kAnyClient;
  struct Entry {
    ChunkHandle handle;
    std::uint64_t number = 0;  // distinguishes replicas of one chunk: the later one has the higher number
    Version version;
    std::int64_t since_ms = 0;  // the master's time
    std::uint64_t bytes = 0;
    Garbage why = Garbage::orphan;
    GFS_FIELDS(handle, number, version, since_ms, bytes, why);
  };
  struct Reply {
    std::vector<Entry> entries;  // ascending (handle, number), after those of the request
    bool last = true;
    std::int64_t now_ms = 0;          // the master's time
    std::uint64_t quarantine_ms = 0;  // they are deleted after this time
    GFS_FIELDS(entries, last, now_ms, quarantine_ms);
  };
  ChunkHandle after;
  std::uint64_t after_number = 0;
  std::uint32_t limit = 1024;  // at most 1024
  GFS_FIELDS(after, after_number, limit);
};

// Asks for the state of garbage collection on each server, for `gc status`.
struct CollectionStatus {
  static constexpr std::string_view kind = "master.collection_status";
  static constexpr Roles senders = kAnyClient;
  struct Server {
    ServerId server;
    std::string address;
    std::uint64_t quarantined = 0, quarantined_bytes = 0;
    std::int64_t oldest_ms = -1;  // time that the oldest one has been in quarantine; -1: it is empty
    std::uint64_t garbage = 0;    // replicas found that are not in quarantine yet
    std::uint64_t refused = 0;    // those of them that an operator must allow
    std::uint64_t unknown = 0;    // chunks that are newer than the master's log
    GFS_FIELDS(server, address, quarantined, quarantined_bytes, oldest_ms, garbage, refused, unknown);
  };
  struct Reply {
    std::vector<Server> servers;
    std::string held_back;  // why nothing is collected now; empty: collection runs
    GFS_FIELDS(servers, held_back);
  };
  std::uint32_t reserved = 0;
  GFS_FIELDS(reserved);
};

}  // namespace gfs::bus

MSGPACK_ADD_ENUM(gfs::bus::Garbage)
MSGPACK_ADD_ENUM(gfs::bus::CollectChunks::Done)
