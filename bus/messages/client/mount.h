// Mount -> master: names and attributes by inode, sessions, and locks. docs/design/mount.md explains how they are used.
//
// Every reply has a stamp, which says how new the state is that it shows. A mount compares it with the stamps of events,
// so that it never caches a reply that an event has overtaken.
//
// A key that is limited to a directory is checked by the handlers, for each step on its own: an inode may be gone when a
// batch is repeated.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// An inode as a mount sees it.
struct InodeRecord {
  static constexpr std::int64_t kNoTime = INT64_MIN;
  InodeId inode;
  InodeId parent;  // the directory of one of its names; 0: it has none, or it is the root
  FileType type = FileType::file;
  SpecialFile special = SpecialFile::none;
  Attributes attributes;            // the mode and owner are kKeep if they were never set
  std::int64_t ctime_ns = 0;        // rises with every change; 0: none was ever recorded
  std::int64_t atime_ns = kNoTime;  // only as set by a user
  std::uint64_t size = 0;           // without gaps; of a directory: its entries
  std::uint32_t links = 0;          // names outside the trash; of a directory: 2 + subdirectories, or 1 for "many"
  std::uint32_t device = 0;
  std::uint32_t replicas = 0;
  std::uint32_t chunks = 0;  // highest chunk index + 1
  ChunkHandle pack;          // 0: the file is not packed
  std::uint64_t offset = 0;  // in the pack
  bool appends = false;
  bool xattrs = false;      // it has extended attributes
  bool read_only = false;   // it is in a snapshot
  std::uint64_t holes = 0;  // the part of `size` that lies in chunks which were never written
  // The bytes by which a file can probably grow, within its quotas and the free space. Listings leave it at the default.
  std::uint64_t room = UINT64_MAX;
  bool takes_claims = false;  // always set, for other clients: MountStep::Kind::claim is accepted
  bool watched = false;       // as in FileInfo
  // As in WriteState, if a mount with a SubtreeLease may open the file for reading without a request. Otherwise -1.
  std::int64_t revision = -1;
  AppendKind append_kind = AppendKind::unknown;
  std::uint64_t begin = 0;  // the offset of the first byte that retention has kept
  std::size_t unused_fields() const {
    if (begin > 0) return 0;
    if (append_kind != AppendKind::unknown) return 1;
    return revision >= 0 ? 2 : watched ? 3 : takes_claims ? 4 : 5;
  }
  GFS_FIELDS(inode, parent, type, special, attributes, ctime_ns, atime_ns, size, links, device, replicas, chunks, pack,
             offset, appends, xattrs, read_only, holes, room, takes_claims, watched, revision, append_kind, begin);
};

// The leader's promise that no client except the mount has changed these directories, or anything below them, after the
// given stamps. The leader shows no later change before the lease has ended. Files that a mount is writing are not covered.
struct SubtreeLease {
  static constexpr std::int64_t kLastsMs = 20;
  struct Request {
    std::uint64_t mount = 0;  // 0: no lease is wanted. The session need not be open
    InodeId root;             // the highest directory that is of use
    GFS_FIELDS(mount, root);
  };
  struct Subtree {
    InodeId directory;
    Stamp since = 0;
    GFS_FIELDS(directory, since);
  };
  std::vector<Subtree> subtrees;  // empty: there is no lease
  std::uint32_t delay_us = 0;     // from the arrival of the request to the start of the lease
  GFS_FIELDS(subtrees, delay_us);
};

struct DirectoryEntry {
  InodeId directory;
  std::string name;
  auto operator<=>(const DirectoryEntry&) const = default;
  GFS_FIELDS(directory, name);
};

struct ExtendedAttribute {
  static constexpr std::size_t kBytesMax = 4096;  // names and values of one inode
  std::string name, value;                        // the value may be binary
  GFS_FIELDS(name, value);
};

// Together with its inode, its size and the log epoch, this identifies a version of a file (docs/design/versions.md).
struct WriteState {
  bool known = false;          // false: the request did not ask for it
  std::uint32_t revision = 0;  // changes when existing bytes do; 0: the file has only grown
  bool being_written = false;
  std::int64_t open_ms = 0, quiet_ms = 0;  // if so: the times since that began, and since the last change
  bool rewritten = false;                  // if so: it has not only grown since then
  GFS_FIELDS(known, revision, being_written, open_ms, quiet_ms, rewritten);
};

// Asks for one inode: the one at `path` if that is given; else the entry `name` of the directory `inode`; else `inode`.
// An inode in the trash is found by its number.
//   not_found: `path` or `inode` does not exist. A missing `name` is not an error
struct MountLook {
  static constexpr std::string_view kind = "mount.look";
  static constexpr Roles senders = kAnyClient;
  static constexpr std::size_t kNamesMax = 8, kOpenMax = 4096;
  static constexpr std::uint32_t kOpenMs = 45'000;
  Places places() const { return Places::none(); }
  // Bits of `wants`.
  static constexpr std::uint32_t kPath = 1, kTarget = 2, kXattrs = 4, kGaps = 8, kLayout = 16, kSpace = 32;
  static constexpr std::uint32_t kOwnXattrs = 64;  // kXattrs also returns those of object.h
  static constexpr std::uint32_t kWriteState = 128;
  // Keeps the file for `reader` during kReadMs, even if it is removed. A request of that reader without it ends the hold.
  static constexpr std::uint32_t kHold = 256, kReadMs = 20'000;
  // The files in `open` have writers without a claim. The inode is being opened for writing, so the request fails with
  // `unavailable` until a restored master knows its size.
  static constexpr std::uint32_t kOpenToWrite = 512;
  struct Space {
    // In bytes of files, within the quotas. Deleted data that can be purged counts as free.
    std::uint64_t total = 0, free = 0;
    std::uint64_t files = 0, files_free = 0;
    bool partial = false;  // the leader is new, and is still waiting for the figures of some servers
    GFS_FIELDS(total, free, files, files_free, partial);
  };
  struct Reply {
    Stamp stamp = 0;
    InodeRecord record;                     // inode 0: the directory has no such name
    std::uint32_t moved = 0;                // bit i: names[i] no longer refers to this inode
    std::string path;                       // kPath; empty: it has none
    std::string target;                     // kTarget: of a symbolic link
    std::vector<ExtendedAttribute> xattrs;  // kXattrs, by name
    // kGaps, as in ListGaps. With `more_gaps`, that request has the rest of them.
    std::vector<std::uint64_t> gaps;  // the end of each sealed chunk that is not full, in order
    std::uint64_t begin = 0;          // the address of the first byte that is kept
    std::uint64_t expired_gaps = 0;   // the total size of the gaps before `begin`
    std::vector<ChunkLayout> layout;  // kLayout: the first chunks, never older than `record`; may be empty
    Space space;                      // kSpace: for new files in this directory
    std::int64_t wall_ms = 0;         // the master's wall clock
    bool writable = false;            // the key allows changes
    WriteState writes = {};           // kWriteState
    bool takes_punches = false;       // always set with kGaps, for other clients: WriteChunk::punch is accepted
    SubtreeLease lease = {};
    bool more_gaps = false;
    std::size_t unused_fields() const { return more_gaps ? 0 : 1; }
    GFS_FIELDS(stamp, record, moved, path, target, xattrs, gaps, begin, expired_gaps, layout, space, wall_ms, writable,
               writes, takes_punches, lease, more_gaps);
  };
  InodeId inode;
  std::string name;
  std::string path;
  std::vector<DirectoryEntry> names;  // by which the mount knows the inode
  std::uint32_t wants = 0;
  std::int64_t known_ctime_ns = -1;  // no layout is sent if the inode still has this ctime
  std::vector<InodeId> open = {};    // files that the mount has open; they do not expire for kOpenMs
  std::uint64_t reader = 0;          // random
  SubtreeLease::Request lease = {};
  GFS_FIELDS(inode, name, path, names, wants, known_ctime_ns, open, reader, lease);
};

// Asks for one page of a directory, by name. not_found, not_a_directory.
struct MountList {
  static constexpr std::string_view kind = "mount.list";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return Places::none(); }
  struct Entry {
    std::string name;
    InodeRecord record;
    GFS_FIELDS(name, record);
  };
  struct Reply {
    Stamp stamp = 0;
    InodeRecord record;       // of the directory
    std::uint32_t moved = 0;  // as in MountLook
    std::vector<Entry> entries;
    bool more = false;
    SubtreeLease lease = {};
    GFS_FIELDS(stamp, record, moved, entries, more, lease);
  };
  InodeId directory;
  std::string after;
  std::uint32_t limit = 1000;         // at most 1000
  std::vector<DirectoryEntry> names;  // as in MountLook
  SubtreeLease::Request lease = {};
  GFS_FIELDS(directory, after, limit, names, lease);
};

// Begins a session. A repeat does nothing. Only the same key can use the session. The session of a reader's key can only
// take shared locks, and gets no tokens.
//   too_large: there are too many sessions
struct MountOpen {
  static constexpr std::string_view kind = "mount.open";
  static constexpr Roles senders = kAnyClient;
  static constexpr std::uint64_t kLeaseMs = 10'000;
  // When a lock of a reader's key has kept a writer out for this long, its session's requests fail with `unavailable`
  // until its lease has expired and it has been fenced.
  static constexpr std::uint64_t kReaderPatienceMs = 20'000;
  static constexpr std::size_t kTextMax = 4096;
  Places places() const { return Places::none(); }
  using Reply = Done;
  std::uint64_t mount = 0;             // random, never 0
  std::string host, mountpoint, path;  // only for ListMounts
  GFS_FIELDS(mount, host, mountpoint, path);
};

// Ends a session and releases its locks. not_found.
struct MountClose {
  static constexpr std::string_view kind = "mount.close";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return Places::none(); }
  using Reply = Done;
  std::uint64_t mount = 0;
  bool evict = false;  // the mount may still run, so it is fenced first. With keys, this needs an admin's key
  GFS_FIELDS(mount, evict);
};

// Covers the bytes [begin, end). Locks of flock() and of fcntl() do not conflict with each other.
struct FileLock {
  static constexpr std::uint64_t kEnd = UINT64_MAX;
  std::uint64_t begin = 0, end = kEnd;
  bool exclusive = false;
  bool flock = false;
  bool conflicts(const FileLock& other) const {
    return flock == other.flock && (exclusive || other.exclusive) && begin < other.end && other.begin < end;
  }
  auto operator<=>(const FileLock&) const = default;
  GFS_FIELDS(begin, end, exclusive, flock);
};

// One change. Each kind uses the fields that its comment names, and `time_ns`.
struct MountStep {
  enum class Kind : std::uint8_t {
    // entry, type, special, device, target, attributes (with the mtime). already_exists.
    create = 1,
    // Gives `inode` the further name `entry`. too_large: it has kLinksMax names.
    link = 2,
    // entry, and `type`: directory for rmdir, file for anything else. Also inode and kTemporary.
    remove = 3,
    // entry, to; flags kNoReplace or kExchange. Also inode and kTemporary, for the file that it replaces.
    rename = 4,
    // inode, attributes, atime_ns. With kWritten the file has been written to from `offset` on, and grows to `size` if
    // it is smaller. Both are addresses. An offset of SetSize::kNowhere only extends the file.
    set = 5,
    // Replaces the content of `inode` by `size` bytes at `offset` of `pack`; also attributes and atime_ns.
    //   conflict: the file's pack, offset and size are no longer base_pack, base_offset and base_size
    //   sealed: as for StoreFile
    store = 6,
    // `inode` is open, although it has no name: it is not deleted for kKeepMs.
    keep = 7,
    // Replaces all locks of the session on `inode` by `locks`. With kToken, the session gets the file's token instead if
    // no other session has a lock on it; it may then grant any lock itself. conflict: nothing has changed.
    lock = 8,
    // inode, `entry.name` as the name, `target` as the value; flags kNoReplace, kMustExist or kRemove.
    //   missing_data: there is no such attribute · no_space: ExtendedAttribute::kBytesMax
    xattr = 9,
    // ClaimFile for `inode`, with the mount as the writer and `offset` as `from`. kMustExist opens, and kRemove closes.
    // Creating a watched file claims it, and kComplete ends the claim.
    claim = 10,
  };
  // Bits of `flags`.
  static constexpr std::uint32_t kTemporary = 1;  // the removed or replaced file skips the trash, if it is `inode`
  static constexpr std::uint32_t kNoReplace = 4, kExchange = 8, kMustExist = 16, kRemove = 32, kToken = 64;
  static constexpr std::uint32_t kWritten = 128;
  static constexpr std::uint32_t kComplete = 256;  // set, store: the writer has closed the file
  // link, rename: whether the file is still being written, which decides about its file.complete event. Without either
  // flag, only a rename with kNoReplace has no such event.
  // set, store with kUnfinished: the file is no job until a step with kComplete follows.
  static constexpr std::uint32_t kUnfinished = 512, kFinished = 1024;
  static constexpr std::uint32_t kExtends = 2048;             // store: the old content is the start of the new one
  static constexpr std::uint64_t kAppended = UINT64_MAX - 1;  // as the offset of kWritten: no old byte has changed
  // As the offset of kComplete alone: if another client has begun to write since this mount's last step with
  // kUnfinished, that client's close completes the file instead.
  static constexpr std::uint64_t kIfLastWriter = UINT64_MAX - 2;
  static constexpr std::uint32_t kLinksMax = 1000;
  static constexpr std::size_t kLocksMax = 1024;
  static constexpr std::int64_t kKeepMs = 600'000;

  Kind kind = Kind::set;
  std::uint32_t flags = 0;
  std::int64_t time_ns = 0;  // for ctimes, and the mtimes of directories
  InodeId inode;
  DirectoryEntry entry, to;
  FileType type = FileType::file;
  SpecialFile special = SpecialFile::none;
  std::uint32_t device = 0;
  std::string target;
  Attributes attributes;
  std::int64_t atime_ns = InodeRecord::kNoTime;
  InodeId pack;
  std::uint64_t offset = 0, size = 0;
  ChunkHandle base_pack;
  std::uint64_t base_offset = 0, base_size = 0;
  std::vector<FileLock> locks;
  GFS_FIELDS(kind, flags, time_ns, inode, entry, to, type, special, device, target, attributes, atime_ns, pack, offset,
             size, base_pack, base_offset, base_size, locks);
};

// Applies a batch of steps in order, as one log entry, and renews the lease. Each step succeeds or fails on its own.
//
// Batch numbers rise. A repeat of the latest batch gets the recorded results, even after the session was fenced.
//   not_found: there is no such session · record_expired: a later batch has been applied
//   lease_lost: the session's term is not `term`, because it has lost its locks; no step was applied
// Besides the errors that MountStep lists and those of the requests by path, a step fails with:
//   stale_version: `inode` or a directory no longer exists · read_only: it is in a snapshot
struct MountApply {
  static constexpr std::string_view kind = "mount.apply";
  static constexpr Roles senders = kAnyClient;
  static constexpr std::size_t kStepsMax = 512;
  static constexpr std::size_t kBytesMax = 512 << 10;  // encoded
  Places places() const { return Places::none(); }
  struct StepResult {
    std::uint16_t code = 0;
    std::string text;
    InodeId inode;       // that was created, linked, removed, renamed or changed
    InodeId replaced;    // rename: the inode that had the name `to`
    bool token = false;  // lock: the session has the token
    GFS_FIELDS(code, text, inode, replaced, token);
  };
  struct Reply {
    Stamp stamp = 0;
    std::vector<StepResult> results;
    std::vector<InodeRecord> records;  // of the inodes and directories of all steps and results, if they still exist
    SubtreeLease lease = {};
    GFS_FIELDS(stamp, results, records, lease);
  };
  std::uint64_t mount = 0, term = 0;  // the first term is 1
  std::uint64_t number = 0;
  std::vector<MountStep> steps;
  // By step, or empty: the log epoch in which the mount found the chunks that it has written to; 0: any. In another epoch
  // a restore may have lost them, so the step's flags are ignored. The mount sees that from the stamp.
  std::vector<std::uint64_t> epochs = {};
  SubtreeLease::Request lease = {};  // for the directory of the last step
  GFS_FIELDS(mount, term, number, steps, epochs, lease);
};

// What a mount reports about itself.
struct MountCounters {
  std::uint64_t requests = 0, errors = 0;  // of the kernel; errors are those that it has logged
  std::uint64_t bytes_read = 0, bytes_written = 0;
  std::uint64_t unsent_bytes = 0, open_files = 0, inodes = 0;
  GFS_FIELDS(requests, errors, bytes_read, bytes_written, unsent_bytes, open_files, inodes);
};

// Renews the lease, counted from the arrival of the request, and waits until a token is recalled or the term is not
// `term`. A token is recalled in every reply for as long as the session has it and another session waits for it.
//   not_found: there is no such session
struct MountWait {
  static constexpr std::string_view kind = "mount.wait";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return Places::none(); }
  struct Reply {
    std::uint64_t term = 0;
    std::vector<InodeId> recalled;
    std::int64_t wall_ms = 0;  // the master's wall clock
    GFS_FIELDS(term, recalled, wall_ms);
  };
  std::uint64_t mount = 0, term = 0;
  std::vector<InodeId> returning;  // recalled tokens that the mount is working on; they do not end the wait
  MountCounters counters;
  std::uint32_t wait_ms = 0;  // at most 30 s; a session with locks needs shorter waits to keep its lease
  std::string version = {};   // of the mount's program
  GFS_FIELDS(mount, term, returning, counters, wait_ms, version);
};

// Waits until no other session stands in the way of a lock. It recalls tokens, and takes the locks from sessions whose
// lease has expired. It grants nothing; a step does that.
struct MountAwaitLock {
  static constexpr std::string_view kind = "mount.await_lock";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return Places::none(); }
  struct Reply {
    bool free = false;
    bool held = false;  // by `holder`. If neither is set, a token has not come back yet: ask again
    FileLock holder;
    GFS_FIELDS(free, held, holder);
  };
  std::uint64_t mount = 0;
  InodeId inode;
  FileLock lock;
  bool blocking = false;      // also waits for a lock of a session that is alive
  std::uint32_t wait_ms = 0;  // at most 5000
  GFS_FIELDS(mount, inode, lock, blocking, wait_ms);
};

// Asks for the sessions, by id.
struct ListMounts {
  static constexpr std::string_view kind = "mount.sessions";
  static constexpr Roles senders = kAnyClient;
  struct Mount {
    std::uint64_t mount = 0;
    std::string host, mountpoint, path, key;
    std::int64_t silent_ms = 0;  // since its last request, or since this master began to lead
    std::uint64_t locked_files = 0;
    MountCounters counters;
    std::string version = {};  // empty: it has not reported one to this leader
    GFS_FIELDS(mount, host, mountpoint, path, key, silent_ms, locked_files, counters, version);
  };
  struct Reply {
    std::vector<Mount> mounts;
    bool more = false;
    GFS_FIELDS(mounts, more);
  };
  std::uint64_t after = 0;
  GFS_FIELDS(after);
};

}  // namespace gfs::bus

MSGPACK_ADD_ENUM(gfs::bus::MountStep::Kind)
