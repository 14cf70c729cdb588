// Types that several conversations use, and how ids are packed (as unsigned integers and 16-byte binaries).
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/id.h"
#include "base/time.h"
#include "bus/codec/fields.h"
#include "bus/messages/places.h"

namespace gfs::bus {

// A request that waits for bulk data or for a chunkserver's disk declares one of these as `longest`. Its deadline then
// limits only the time without progress (CallOptions::longest).
inline constexpr Duration kLongestCall = 10min;
inline constexpr Duration kLongestCopy = 1h;  // a whole chunk, or as much of other data, may be sent first

// Where a node can be dialled: "tcp://host:port", "ipc://path" or "inproc://name".
using Address = std::string;

// The roles that may send a message: each message declares them (`senders`), and the receiving endpoint checks them.
// The role of a node is that of its key (bus/security/); without keys it is what the envelope says.
using Roles = std::uint8_t;
// A shadow (kShadow) may only follow the master: it is no master for chunkservers.
// kMetrics and kGuest exist with keys only: a guest was invited, and may ask for a key of its own.
enum Role : Roles {
  kMaster = 1,
  kChunkserver = 2,
  kClient = 4,
  kReader = 8,
  kAdmin = 16,
  kShadow = 32,
  kMetrics = 64,
  kGuest = 128
};
inline constexpr Roles kAnyClient = kClient | kReader | kAdmin;
inline constexpr Roles kWriters = kClient | kAdmin;
inline constexpr Roles kEverybody = kMaster | kChunkserver | kClient | kReader | kAdmin | kShadow;

// Who may send a message in a cluster with keys. What is for operators (`for_admins`) then needs the key of one.
template <class M>
constexpr Roles senders_with_keys() {
  if constexpr (requires { M::for_admins; }) return static_cast<Roles>((M::senders & ~kAnyClient) | kAdmin);
  return M::senders;
}

// A reply without content.
struct Done {
  template <class Packer>
  void msgpack_pack(Packer& packer) const {
    packer.pack_map(0);
  }
  bool unpack_fields(Unpacker& in) { return named_fields<void>().unpack(in); }
};

enum class FileType : std::uint8_t { file = 1, directory = 2, link = 3 };  // link: a symbolic one

// A special file has the type `file` and no content, so a client that does not know this enum sees an empty file.
enum class SpecialFile : std::uint8_t { none = 0, fifo = 1, socket = 2, character_device = 3, block_device = 4 };

// What the appends to a file are. Readers of records skip raw bytes, so a file takes only the kind of its first append.
enum class AppendKind : std::uint8_t { unknown = 0, records = 1, raw = 2 };

// Names the mount that holds locks on a file, in a request to write to it. The master answers `refused` if the mount has
// lost its locks since (mount.h).
struct LockHolder {
  std::uint64_t mount = 0, term = 0;  // mount 0: the request does not depend on a lock
  GFS_FIELDS(mount, term);
};

// When a mutation is acknowledged.
enum class AckMode : std::uint8_t {
  all = 1,      // every member has applied it
  primary = 2,  // the primary has applied it; the others follow. It may be lost with the primary before they have it
};

// Rules of a directory for everything below it. Each field has a value or kInherit (no rule of its own). In a change
// kKeep leaves a rule as it is.
struct Policy {
  static constexpr std::int64_t kInherit = -1;
  static constexpr std::int64_t kKeep = -2;
  std::int64_t replicas = kInherit;             // of new files
  std::int64_t minimum_for_writing = kInherit;  // members of a chunk
  std::int64_t ack = kInherit;                  // of new files: an AckMode
  std::int64_t trash_ms = kInherit;             // how long the trash keeps removed files; 0: no trash
  std::int64_t quota_files = kInherit;          // files and directories; kInherit: no quota
  std::int64_t quota_bytes = kInherit;          // counted at each file's last fsync or close
  bool operator==(const Policy&) const = default;
  GFS_FIELDS(replicas, minimum_for_writing, ack, trash_ms, quota_files, quota_bytes);
};

// What a user sets on a file, directory or link, as on a local disk.
struct Attributes {
  static constexpr std::int64_t kKeep = -1;
  static constexpr std::int64_t kKeepTime = INT64_MIN;
  static constexpr std::int64_t kModeMax = 07777;
  static constexpr std::int64_t kIdMax = UINT32_MAX - 1;
  std::int64_t mode = kKeep;  // permission bits, set-id bits and the sticky bit
  std::int64_t uid = kKeep, gid = kKeep;
  std::int64_t mtime_ms = kKeepTime;
  std::uint32_t mtime_ns = 0;  // after that millisecond, below 1,000,000
  // A mirror gives a copy the FileInfo::written_ms of its source. 0: unchanged.
  std::int64_t written_ms = 0;
  std::size_t unused_fields() const { return written_ms == 0 ? 1 : 0; }
  bool operator==(const Attributes&) const = default;
  GFS_FIELDS(mode, uid, gid, mtime_ms, mtime_ns, written_ms);
};

// `size` and `begin` are offsets here, but addresses on the wire (bus/files/file_map.h), which is what clients of the
// public protocol expect.
struct FileInfo {
  std::string path;
  FileType type = FileType::file;
  std::uint64_t size = 0;      // as of the last fsync or close
  std::uint32_t replicas = 0;  // goal; 0 for directories
  std::uint32_t chunks = 0;
  std::int64_t mtime_ms = 0;
  InodeId inode;
  AckMode ack = AckMode::all;
  std::int64_t mode = -1;           // as in Attributes; -1: nobody has set one
  std::int64_t uid = -1, gid = -1;  // the same
  std::uint32_t mtime_ns = 0;       // after the millisecond
  std::string target;               // of a link, as it was given
  bool packed = false;              // `size` is exact: the bytes are in a pack, which nobody writes to
  std::uint64_t begin = 0;          // the first byte that is kept (SetRetention)
  bool appends = false;             // the file has been appended to
  SpecialFile special = SpecialFile::none;
  bool incomplete = false;  // a writer has changed the file, and has not closed it
  bool xattrs = false;      // it has extended attributes
  // The last write of the content, by which a size limit orders files. Negative: it predates write times; 0: unknown.
  std::int64_t written_ms = 0;
  bool size_limited = false;  // such a limit applies to the file
  bool watched = false;       // a consumer group must know of every writer, from its open to its close (ClaimFile)
  std::uint64_t gaps = 0, expired_gaps = 0;  // all gaps before `size`, and before `begin`

  std::uint64_t end_address() const { return size + gaps; }
  std::uint64_t begin_address() const { return begin + expired_gaps; }

  template <typename Packer>
  void msgpack_pack(Packer& packer) const {
    const std::size_t unused = gaps != 0 ? 0 : watched ? 2 : size_limited ? 3 : written_ms != 0 ? 4 : 5;
    std::uint64_t end = end_address(), first = begin_address();
    const_cast<FileInfo*>(this)->template wire_fields<Packer>(end, first).pack(packer, unused);
  }
  template <typename Later = Unpacker>
  bool unpack_fields(Later& in) {
    if (!wire_fields<Later>(size, begin).unpack(in) || gaps > size || expired_gaps > begin) return false;
    size -= gaps;
    begin -= expired_gaps;
    return true;
  }
  template <typename Later>
  auto wire_fields(std::uint64_t& end, std::uint64_t& first) {
    return named_fields<Later>("path", path, "type", type, "size", end, "replicas", replicas, "chunks", chunks,
                               "mtime_ms", mtime_ms, "inode", inode, "ack", ack, "mode", mode, "uid", uid, "gid", gid,
                               "mtime_ns", mtime_ns, "target", target, "packed", packed, "begin", first, "appends",
                               appends, "special", special, "incomplete", incomplete, "xattrs", xattrs, "written_ms",
                               written_ms, "size_limited", size_limited, "watched", watched, "gaps", gaps,
                               "expired_gaps", expired_gaps);
  }
};

// A chunkserver as others reach it.
struct Member {
  ServerId server;
  std::string control;  // address of its ROUTER
  std::string data;     // address of its PULL
  std::string rack;
  bool up = true;  // as the master sees it: its heartbeat is not overdue
  GFS_FIELDS(server, control, data, rack, up);
};

// A log epoch and index as one ordered number.
using Stamp = std::uint64_t;
constexpr Stamp stamp_of(std::uint64_t epoch, std::uint64_t index) { return epoch << 48 | index; }
constexpr std::uint64_t epoch_of(Stamp stamp) { return stamp >> 48; }

// One chunk of a file and its members.
struct ChunkLayout {
  std::uint32_t index = 0;  // chunk number in the file
  ChunkHandle handle;
  Version version;
  std::vector<Member> members;
  ServerId primary;          // nil: none at the moment
  bool sealed = false;       // it takes no more appends
  std::uint64_t length = 0;  // if sealed; the rest of the chunk's range is a gap
  // Set while `version` is not active yet, so that nothing was written in it: members with this version have all data.
  Version settled;
  // The file has only a part of the chunk: `length` bytes from `offset` on. Nobody writes to them.
  bool packed = false;
  std::uint64_t offset = 0;
  std::string ticket = {};  // for messages about this chunk (Envelope::ticket); empty: the asker needs none
  // In layouts for writing. It rises whenever the file may have lost unsynced bytes.
  std::uint64_t loss_stamp = 0;
  // In layouts for reading, while members are missing that may have more: the bytes that are known to be synced.
  std::int64_t synced = -1;
  std::uint64_t min_length = 0;  // a replica that is shorter has lost synced bytes; 0: the master cannot tell
  std::uint64_t gaps = 0;        // before the chunk, which therefore starts at the offset index * chunk size - gaps
  std::size_t unused_fields() const { return gaps == 0 ? 1 : 0; }
  void set_part(std::uint64_t begin, std::uint64_t size) {
    packed = true;
    offset = begin;
    length = size;
  }
  // The version to read.
  Version readable() const { return settled.value > 0 ? settled : version; }
  GFS_FIELDS(index, handle, version, members, primary, sealed, length, settled, packed, offset, ticket, loss_stamp,
             synced, min_length, gaps);
};

// The state of a disk of a chunkserver; the worst one that applies.
enum class DiskState : std::uint8_t {
  ok = 1,
  slow = 2,       // its syncs take much longer than before: new chunks go to other disks if possible
  read_only = 3,  // takes no new chunks and no mutations: it is mounted read-only, or had too many errors
  failed = 4,     // unusable: the server has none of its replicas
};

// One data directory of a chunkserver, as the server reports it.
struct DiskInfo {
  std::string name;  // the directory as in the server's settings
  DiskId disk;       // nil: this process has never seen it
  DiskState state = DiskState::ok;
  bool full = false;   // a write failed for want of space, or only the reserve is free
  std::string reason;  // why it is not ok, or full
  std::uint64_t capacity = 0, used = 0, free = 0, chunks = 0;
  std::uint64_t errors = 0;  // of reads, writes and syncs, since the process started
  ServerId owner = {};       // the other server that its label names; nil: it is this server's, or has no label
  std::size_t unused_fields() const { return owner.nil() ? 1 : 0; }
  GFS_FIELDS(name, disk, state, full, reason, capacity, used, free, chunks, errors, owner);
};

template <class Tag>
bool unpack(Unpacker& in, Number<Tag>& number) {
  return unpack(in, number.value);
}
template <class Tag>
bool unpack(Unpacker& in, Uuid<Tag>& id) {
  std::string_view bytes;
  if (!in.binary(bytes) || bytes.size() != id.bytes.size()) return false;
  std::memcpy(id.bytes.data(), bytes.data(), bytes.size());
  return true;
}
inline bool unpack(Unpacker& in, RequestId& id) {
  std::uint32_t elements = 0;
  if (!in.begin_array(elements) || elements != 2 || !unpack(in, id.client) || !unpack(in, id.sequence)) return false;
  in.end();
  return true;
}

}  // namespace gfs::bus

MSGPACK_ADD_ENUM(gfs::bus::FileType)
MSGPACK_ADD_ENUM(gfs::bus::SpecialFile)
MSGPACK_ADD_ENUM(gfs::bus::AckMode)
MSGPACK_ADD_ENUM(gfs::bus::AppendKind)
MSGPACK_ADD_ENUM(gfs::bus::DiskState)

namespace msgpack {
MSGPACK_API_VERSION_NAMESPACE(MSGPACK_DEFAULT_API_NS) {
  namespace adaptor {

  template <class Tag>
  struct pack<gfs::Number<Tag>> {
    template <class Stream>
    packer<Stream>& operator()(packer<Stream>& o, const gfs::Number<Tag>& v) const {
      return o.pack(v.value);
    }
  };
  template <class Tag>
  struct pack<gfs::Uuid<Tag>> {
    template <class Stream>
    packer<Stream>& operator()(packer<Stream>& o, const gfs::Uuid<Tag>& v) const {
      o.pack_bin(16);
      return o.pack_bin_body(reinterpret_cast<const char*>(v.bytes.data()), 16);
    }
  };
  template <>
  struct pack<gfs::RequestId> {
    template <class Stream>
    packer<Stream>& operator()(packer<Stream>& o, const gfs::RequestId& v) const {
      o.pack_array(2);
      o.pack(v.client);
      o.pack(v.sequence);
      return o;
    }
  };

  }  // namespace adaptor
}
}  // namespace msgpack
