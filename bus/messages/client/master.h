// Client -> master: files, directories, and where chunks are.
//
// Paths are absolute ("/a/b") and have at most 4096 bytes. A component has at most 255 bytes; ".", "..", empty ones and
// NUL are refused.
//
// Sizes and positions in these messages are addresses (bus/files/file_map.h), unless a comment says otherwise.
//
// The master remembers its answer to each change by the RequestId in the envelope: a repeated message gets that answer.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Asks which cluster this is. The first message on a connection, and the only kind that needs no cluster id in its
// envelope.
struct Hello {
  static constexpr std::string_view kind = "hello";
  static constexpr Roles senders = kEverybody;
  Places places() const { return Places::none(); }
  struct Reply {
    ClusterId cluster;
    std::string program;  // "gfs-master 0.1.0"
    std::uint64_t chunk_size = 0;
    ServerId server = {};                   // that answers; nil: it is a master
    std::string host = {};                  // of a master: where other machines reach its machine, as far as it knows
    std::vector<std::string> masters = {};  // addresses of a group's masters, the leader first; none: it is alone
    std::uint64_t term = 0;                 // of that leader; 0: none is known now
    std::uint32_t oldest = 1, newest = 2;   // protocol numbers: of third-party clients, and of gfs's own programs
    std::uint32_t level = 0;                // of a master: the highest level of logs that it reads
    std::uint64_t epoch = 0;                // of a master's log
    GFS_FIELDS(cluster, program, chunk_size, server, host, masters, term, oldest, newest, level, epoch);
  };
  std::string program;
  GFS_FIELDS(program);
};

// Creates an empty file. already_exists; not_found for a missing parent.
struct CreateFile {
  static constexpr std::string_view kind = "master.create";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.below = {path}}; }
  using Reply = FileInfo;
  std::string path;
  std::uint32_t replicas = 0;  // 0: the cluster's default
  bool complete = false;       // no writer will close it, so it is a job for groups on directories at once
  GFS_FIELDS(path, replicas, complete);
};

// Creates a directory. already_exists; not_found for a missing parent.
struct MakeDirectory {
  static constexpr std::string_view kind = "master.make_directory";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.at = {path}}; }
  using Reply = FileInfo;
  std::string path;
  bool parents = false;  // as mkdir -p: creates missing parents, and an existing directory is no error
  GFS_FIELDS(path, parents);
};

// Begins a file that has no name yet: nobody finds it before FinishFile. The errors are those of CreateFile, except
// already_exists. Without FinishFile it goes by itself, an hour after its last new chunk or SetSize.
struct BeginFile {
  static constexpr std::string_view kind = "master.begin_file";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.below = {path}}; }
  using Reply = FileInfo;
  std::string path;            // where it will be: the rules of that directory apply
  std::uint32_t replicas = 0;  // as in CreateFile
  // For a file that CommitFile will name: it is kept at least this long (at most a week), and its parent may be missing.
  std::int64_t keep_ms = 0;
  GFS_FIELDS(path, replicas, keep_ms);
};

// Gives a begun file its name, size and attributes in one step. With `replace` it takes the place of a file or link,
// which goes to the trash as if it had been removed. not_found: it is too late, or the parent is missing.
struct FinishFile {
  static constexpr std::string_view kind = "master.finish_file";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.below = {path}, .inodes = {inode}}; }
  using Reply = FileInfo;
  InodeId inode;
  std::string path;
  std::uint64_t size = 0;
  bool replace = false;
  Attributes attributes;  // kKeepTime: now
  GFS_FIELDS(inode, path, size, replace, attributes);
};

// Gives up a begun file.
struct DropFile {
  static constexpr std::string_view kind = "master.drop_file";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.inodes = {inode}}; }
  using Reply = Done;
  InodeId inode;
  GFS_FIELDS(inode);
};

// Creates a symbolic link. The errors are those of CreateFile.
struct MakeLink {
  static constexpr std::string_view kind = "master.make_link";
  static constexpr Roles senders = kWriters;
  static constexpr std::size_t kTargetMax = 4095;
  Places places() const { return {.below = {path}}; }
  using Reply = FileInfo;
  std::string path;
  std::string target;    // any text of 1 to kTargetMax bytes without NUL; it need not exist
  bool replace = false;  // as in FinishFile
  Attributes attributes;
  GFS_FIELDS(path, target, replace, attributes);
};

// Sets attributes of a file, directory or link. A link is not followed.
struct SetAttributes {
  static constexpr std::string_view kind = "master.set_attributes";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.at = {path}}; }
  using Reply = FileInfo;
  std::string path;
  Attributes attributes;
  GFS_FIELDS(path, attributes);
};

// Asks for the type, size, times and replication of a file or directory.
struct Stat {
  static constexpr std::string_view kind = "master.stat";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return {.along = {path}}; }
  using Reply = FileInfo;
  std::string path;
  GFS_FIELDS(path);
};

// Asks whether a path exists, and of what type it is.
struct Exists {
  static constexpr std::string_view kind = "master.exists";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return {.along = {path}}; }
  struct Reply {
    bool exists = false;
    FileType type = FileType::file;
    GFS_FIELDS(exists, type);
  };
  std::string path;
  GFS_FIELDS(path);
};

// Asks for one page of a directory, ordered by name (bytewise). For a file the answer is the file itself.
struct List {
  static constexpr std::string_view kind = "master.list";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return {.at = {path}}; }
  struct Reply {
    std::vector<FileInfo> entries;  // full paths
    bool more = false;              // ask again with after = name of the last entry
    GFS_FIELDS(entries, more);
  };
  std::string path;
  std::string after;           // names greater than this one
  std::uint32_t limit = 1000;  // at most 1000
  GFS_FIELDS(path, after, limit);
};

// Renames a file or directory atomically. With `replace` an existing target is removed in the same step: it must have
// the same type, and a directory must be empty. invalid_argument: a directory into itself.
struct Rename {
  static constexpr std::string_view kind = "master.rename";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.below = {source, target}}; }
  using Reply = FileInfo;
  std::string source;
  std::string target;
  bool replace = false;
  // The file is an intermediate version. It stays incomplete, and an incomplete file that it replaces skips the trash.
  bool incomplete = false;
  std::uint64_t epoch = 0;  // of the log in which the source was written; stale_version if that is over. 0: any
  GFS_FIELDS(source, target, replace, incomplete, epoch);
};

// Removes a file or directory. It goes to the trash, from where it can be restored for some time, unless the policy of
// its directory has none or `now` is set.
struct Remove {
  static constexpr std::string_view kind = "master.remove";
  static constexpr Roles senders = kWriters;
  Places places() const { return {.below = {path}}; }
  struct Reply {
    std::uint64_t files = 0;  // removed, the named one included
    std::uint64_t directories = 0;
    InodeId item;               // in the trash; 0: it was deleted for good
    std::int64_t until_ms = 0;  // the trash keeps it until then
    GFS_FIELDS(files, directories, item, until_ms);
  };
  std::string path;
  bool recursive = false;
  bool now = false;  // without the trash
  GFS_FIELDS(path, recursive, now);
};

// Asks where the chunks [first, first + count) of a file are. The answer leaves out chunks that were never written
// (they read as zeros), even if they already have servers. not_kept: the file has let go of chunk `first`. A question
// for 256 chunks looks for the end of the file, and gets those that are left.
struct LocateForRead {
  static constexpr std::string_view kind = "master.locate_for_read";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return {.inodes = {inode}}; }
  struct Reply {
    std::uint64_t size = 0;           // as Stat
    std::uint32_t chunks = 0;         // highest chunk index + 1
    std::vector<ChunkLayout> layout;  // by index
    std::uint64_t begin = 0;          // the first byte that is kept
    std::uint64_t loss_stamp = 0;     // as in ChunkLayout
    // Changes with each truncation of the file. During one it is kTruncating, and a chunk may be shorter than `size` says.
    std::uint64_t truncation = 0;
    static constexpr std::uint64_t kTruncating = UINT64_MAX;
    std::uint64_t gaps = 0, expired_gaps = 0;  // as in FileInfo
    std::uint32_t next = 0;                    // the index of the first chunk after these, or `chunks` if there is none
    std::size_t unused_fields() const { return gaps == 0 ? 2 : 0; }
    GFS_FIELDS(size, chunks, layout, begin, loss_stamp, truncation, next, gaps, expired_gaps);
  };
  InodeId inode;
  std::uint32_t first = 0;
  std::uint32_t count = 16;  // at most 256
  bool packs = false;        // the client knows ChunkLayout::packed
  GFS_FIELDS(inode, first, count, packs);
};

// Asks for a chunk to write to, with an active version. The master creates the chunk, or gives it a new configuration,
// if necessary.
//   not_enough_servers, unavailable: retry until the operation's deadline
struct LocateForWrite {
  static constexpr std::string_view kind = "master.locate_for_write";
  static constexpr Roles senders = kWriters;
  static constexpr Duration longest = kLongestCall;
  Places places() const { return {.inodes = {inode}}; }
  using Reply = ChunkLayout;
  InodeId inode;
  std::uint32_t index = 0;
  Version failed;        // a write with this version has just failed (0: none): the master checks it again
  ServerId unreachable;  // this server could not be reached (nil: none): the master probes it
  LockHolder holder = {};
  // Without this, the file loses its description (object.h) before the reply. It is set for a sync, and for a write to an
  // unfinished file, because a delayed request may arrive after the file is complete.
  bool keeps_description = false;
  bool frees = false;  // for a punch, which a full quota does not refuse
  GFS_FIELDS(inode, index, failed, unreachable, holder, keeps_description, frees);
};

// Asks for the chunk to append to, with an active version: the file's last one, or a new one if that is sealed. All
// chunks before it are sealed, and their append records are imported before it takes any append.
//
// A client that copies a log with its addresses uses `first` to reach a later chunk. A file without chunks then begins at
// that chunk, as if the earlier ones had expired. Any other file advances by one chunk per request, until its last
// chunk is `first`: the master seals the last chunk, even if it is empty.
//
// The first request with an `append_kind` fixes the file's kind. If a file without a kind has content, as a copy does,
// the master first has the client examine its first bytes.
//   invalid_argument: the file takes the other kind
struct LocateForAppend {
  static constexpr std::string_view kind = "master.locate_for_append";
  static constexpr Roles senders = kWriters;
  static constexpr Duration longest = kLongestCall;
  Places places() const { return {.inodes = {inode}}; }
  struct Reply {
    ChunkLayout layout;
    std::int64_t now_ms = 0;    // the master's time; never goes back
    std::int64_t examine = -1;  // a chunk index instead of a layout: ask again, and say what that chunk begins with
    std::size_t unused_fields() const { return examine < 0 ? 1 : 0; }
    GFS_FIELDS(layout, now_ms, examine);
  };
  // `nothing`: the chunk is empty or lost, or begins with zeros.
  enum class FirstBytes : std::uint8_t { unexamined = 0, nothing = 1, record = 2, other = 3 };
  InodeId inode;
  Version failed;  // as in LocateForWrite, for the chunk that was the last one
  ServerId unreachable;
  std::uint32_t first = 0;  // the lowest chunk index that the client wants
  LockHolder holder = {};
  AppendKind append_kind = AppendKind::unknown;  // unknown, for copies of logs, is never refused and fixes nothing
  FirstBytes first_bytes = FirstBytes::unexamined;
  std::uint64_t gaps = 0;  // before chunk `first` in the original. A file that begins there gets the same offsets
  std::size_t unused_fields() const { return gaps != 0 ? 0 : append_kind == AppendKind::unknown ? 3 : 1; }
  GFS_FIELDS(inode, failed, unreachable, first, holder, append_kind, first_bytes, gaps);
};

// Sets the size of a file. A file that grows reads as zeros there, and gets no chunk. Ordered with the writes.
struct Truncate {
  static constexpr std::string_view kind = "master.truncate";
  static constexpr Roles senders = kWriters;
  static constexpr Duration longest = kLongestCall;
  Places places() const { return {.at = {path}}; }
  using Reply = FileInfo;
  std::string path;
  std::uint64_t size = 0;
  bool gapless = false;  // `size` is an offset
  std::size_t unused_fields() const { return gapless ? 0 : 1; }
  GFS_FIELDS(path, size, gapless);
};

// Ends a client session: the sender will repeat none of its requests, and the master drops their records.
struct CloseClient {
  static constexpr std::string_view kind = "master.close_client";
  static constexpr Roles senders = kWriters;
  Places places() const { return Places::none(); }
  using Reply = Done;
  ClientId client;
  GFS_FIELDS(client);
};

// Asks for the leases, by chunk: the primaries whose session with the master lasts.
struct ListLeases {
  static constexpr std::string_view kind = "master.list_leases";
  static constexpr Roles senders = kAnyClient;
  struct Lease {
    ChunkHandle handle;
    InodeId inode;
    std::uint32_t index = 0;
    Version version;
    ServerId primary;
    std::string address;
    std::uint64_t remaining_ms = 0;  // at least; heartbeats extend it
    GFS_FIELDS(handle, inode, index, version, primary, address, remaining_ms);
  };
  struct Reply {
    std::vector<Lease> leases;  // by handle
    bool more = false;
    GFS_FIELDS(leases, more);
  };
  ChunkHandle after;
  std::uint32_t limit = 1000;  // at most 1000
  GFS_FIELDS(after, limit);
};

// Takes the lease of a chunk from its primary at once. The chunk gets its next version, with another primary if there
// is one.
struct RevokeLease {
  static constexpr std::string_view kind = "master.revoke_lease";
  static constexpr Roles senders = kAdmin | kClient;
  static constexpr bool for_admins = true;
  struct Reply {
    Version version;
    ServerId primary;
    GFS_FIELDS(version, primary);
  };
  ChunkHandle handle;
  GFS_FIELDS(handle);
};

// Reports the size of a file at an fsync or close, and sets its mtime. The size only grows: Truncate makes it smaller.
struct SetSize {
  static constexpr std::string_view kind = "master.set_size";
  static constexpr Roles senders = kWriters;
  static constexpr std::uint64_t kNowhere = UINT64_MAX;
  Places places() const { return {.inodes = {inode}}; }
  using Reply = Done;
  InodeId inode;
  std::uint64_t size = 0;
  bool has_from = false;     // `from` is given
  std::uint64_t from = 0;    // the first byte written at a position since the last report; kNowhere: only appends
  bool complete = false;     // the writer has closed the file
  std::uint64_t epoch = 0;   // of the log in which the writer found its chunks; stale_version if that is over. 0: any
  std::uint64_t writer = 0;  // with `complete`: this claim ends (ClaimFile)
  GFS_FIELDS(inode, size, has_from, from, complete, epoch, writer);
};

// Writes a checkpoint of the master's state now, so that a restart needs no older log.
struct Checkpoint {
  static constexpr std::string_view kind = "master.checkpoint";
  static constexpr Roles senders = kAdmin | kClient;
  static constexpr bool for_admins = true;
  struct Reply {
    std::uint64_t index = 0;  // the last log entry that it contains
    std::uint64_t bytes = 0;  // of its file; 0: it is from before the master started
    std::uint64_t took_ms = 0;
    std::uint64_t log_from = 0;  // the first index that the log still has
    GFS_FIELDS(index, bytes, took_ms, log_from);
  };
  std::uint32_t reserved = 0;
  GFS_FIELDS(reserved);
};

// One chunkserver as the master sees it.
struct ServerInfo {
  ServerId server;
  std::string address;
  std::string rack;
  std::string state;  // up|suspect|lost|left|maint|drain
  std::uint64_t used = 0;
  std::uint64_t free = 0;
  std::uint64_t chunks = 0;
  std::int64_t last_seen_ms = -1;  // this long ago; -1: not since the master started
  std::vector<DiskInfo> disks;     // as of its last heartbeat
  std::string name = {};           // for people, of one server only
  std::string version = {};        // of its program, "0.1.0"; empty: not known
  GFS_FIELDS(server, address, rack, state, used, free, chunks, last_seen_ms, disks, name, version);
};

// Asks for all chunkservers.
struct ListServers {
  static constexpr std::string_view kind = "master.list_servers";
  static constexpr Roles senders = kAnyClient;
  struct Reply {
    std::vector<ServerInfo> servers;
    GFS_FIELDS(servers);
  };
  bool all = true;
  GFS_FIELDS(all);
};

// Asks for the health of the cluster and its totals.
struct ClusterStatus {
  static constexpr std::string_view kind = "master.status";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return Places::none(); }
  // Divides Reply::used. All 0: the master does not know.
  struct Space {
    std::uint64_t files = 0, snapshots = 0, trash = 0, quarantine = 0;
    std::uint64_t dead = 0;   // in packs, and of no file
    std::uint64_t other = 0;  // not in the replicas of known chunks
    GFS_FIELDS(files, snapshots, trash, quarantine, dead, other);
    bool operator==(const Space&) const = default;
  };
  // The space that is free after purging, and what repair needs of it. Only `free` is in bytes of files; the other
  // figures count each replica.
  struct Room {
    bool known = false;                 // false: a shadow has answered
    std::uint64_t free = 0;             // for files with the default number of replicas
    std::uint64_t missing = 0;          // for repair and drains to finish
    std::string largest = {};           // the name of the server with the most data; empty: none has any
    std::uint64_t largest_bytes = 0;    // that data, without the trash
    std::uint64_t largest_missing = 0;  // `missing`, if that server were lost too
    bool too_few_servers = false;       // without it, some chunks would have more replicas than there are servers
    GFS_FIELDS(known, free, missing, largest, largest_bytes, largest_missing, too_few_servers);
  };
  struct Reply {
    ClusterId cluster;
    std::string health;              // OK|WARN|ERROR
    std::vector<std::string> codes;  // stable: GFS_FEW_SERVERS, GFS_CHUNKS_UNDER_REPLICATED, ...
    std::string address;             // of the master
    std::uint64_t term = 0;
    std::uint64_t index = 0;  // of the log
    std::uint32_t up = 0, suspect = 0, lost = 0;
    std::uint64_t files = 0, directories = 0;
    std::uint64_t chunks_total = 0, chunks_full = 0, chunks_under = 0, chunks_lost = 0, chunks_corrupt = 0;
    std::uint64_t used = 0, capacity = 0;
    std::uint64_t epoch = 1;      // of the log
    std::string follows;          // empty: a master answers; else a shadow: the address of its master ...
    std::uint64_t behind_ms = 0;  // ... and the highest age of its data
    std::uint64_t trash_items = 0, trash_files = 0, trash_bytes = 0;
    struct Rack {
      std::string name;
      std::uint32_t up = 0;  // servers
      GFS_FIELDS(name, up);
    };
    std::vector<Rack> racks;                       // with servers that are up; at most 64
    std::uint32_t maint = 0, drain = 0, slow = 0;  // servers
    std::vector<std::uint64_t> by_sound;           // chunks with 0, 1, 2, 3 and more sound replicas
    std::uint64_t quarantined = 0;                 // replicas, on servers that are up
    std::string fullest;                           // the address of the fullest server; empty: none is up
    std::uint32_t fullest_percent = 0;             // how full it is
    std::uint32_t masters = 1, masters_spare = 0;  // in the group; that may fail now before the cluster stops
    bool may_go_back = false;                      // always false: a leader raises the log level before it serves
    Space space = {};
    Room room = {};
    GFS_FIELDS(cluster, health, codes, address, term, index, up, suspect, lost, files, directories, chunks_total,
               chunks_full, chunks_under, chunks_lost, chunks_corrupt, used, capacity, epoch, follows, behind_ms,
               trash_items, trash_files, trash_bytes, racks, maint, drain, slow, by_sound, quarantined, fullest,
               fullest_percent, masters, masters_spare, may_go_back, space, room);
  };
  bool detail = false;
  GFS_FIELDS(detail);
};

// Asks for the chunks of a file and their replicas, for `chunk ls PATH`.
struct ListChunks {
  static constexpr std::string_view kind = "master.list_chunks";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return {.at = {path}}; }
  struct Holder {
    ServerId server;
    std::string address;
    std::string state;  // ok|stale|suspect|away|corrupt
    Version version;
    bool member = true;  // of the chunk's configuration; false: an old replica
    GFS_FIELDS(server, address, state, version, member);
  };
  struct Chunk {
    std::uint32_t index = 0;
    ChunkHandle handle;
    Version version;
    std::uint64_t length = 0;
    bool sealed = false;
    ServerId primary;
    std::vector<Holder> members;
    GFS_FIELDS(index, handle, version, length, sealed, primary, members);
  };
  struct Reply {
    std::vector<Chunk> chunks;
    bool more = false;
    GFS_FIELDS(chunks, more);
  };
  std::string path;
  std::uint32_t first = 0;
  std::uint32_t count = 256;  // at most 256
  GFS_FIELDS(path, first, count);
};

// Asks for one chunk by its handle, for `chunk info HANDLE`.
struct FindChunk {
  static constexpr std::string_view kind = "master.find_chunk";
  static constexpr Roles senders = kAnyClient | kChunkserver;
  struct Reply {
    InodeId inode;
    ListChunks::Chunk chunk;
    std::uint32_t goal = 0;
    bool active = false;  // as far as the master knows
    bool virgin = false;  // never activated: no replica has data
    AckMode ack = AckMode::all;
    std::vector<ServerId> joining;
    std::uint32_t references = 1;  // files that share it; with several `inode` is one of them, or 0
    GFS_FIELDS(inode, chunk, goal, active, virgin, ack, joining, references);
  };
  ChunkHandle handle;
  GFS_FIELDS(handle);
};

}  // namespace gfs::bus

MSGPACK_ADD_ENUM(gfs::bus::LocateForAppend::FirstBytes)
