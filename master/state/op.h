// Op: one change of the master's state, as it is written to the log.
//
// An op carries everything that it depends on and that is not state: the time, the servers that were chosen. So the
// same ops give the same state on every machine and at every replay.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/id.h"
#include "base/result.h"
#include "bus/codec/fields.h"
#include "bus/messages/client/group.h"
#include "bus/messages/client/pack.h"
#include "bus/messages/client/repair.h"
#include "bus/messages/cluster/masters.h"
#include "bus/messages/events.h"
#include "bus/messages/types.h"
#include "master/state/key_table.h"

namespace gfs::master {

struct CreateFileOp {
  std::string path;
  std::uint32_t replicas = 0;
  bool unasked = false;  // `replicas` is the cluster's default: a rule of the directory overrides it
  GFS_FIELDS(path, replicas, unasked);
};
struct MakeDirectoryOp {
  std::string path;
  bool parents = false;
  GFS_FIELDS(path, parents);
};
struct RenameOp {
  std::string source, target;
  bool replace = false;
  WallMs keep = 0;  // of what is replaced, as in RemoveOp

  // Without the field that came later if it is 0: a request that an older master has logged keeps its digest.
  template <typename Packer>
  void msgpack_pack(Packer& packer) const {
    if (keep == 0) {
      return bus::named_fields<Packer>("source", source, "target", target, "replace", replace).pack(packer);
    }
    bus::named_fields<Packer>("source", source, "target", target, "replace", replace, "keep", keep).pack(packer);
  }
  template <typename Later = bus::Unpacker>
  bool unpack_fields(Later& in) {
    return bus::named_fields<Later>("source", source, "target", target, "replace", replace, "keep", keep).unpack(in);
  }
};
struct RemoveOp {
  std::string path;
  bool recursive = false;
  WallMs keep = 0;  // time in the trash, unless a directory's rule says otherwise; 0: none, whatever the rule says
  GFS_FIELDS(path, recursive, keep);
};
struct SetSizeOp {
  InodeId inode;
  std::uint64_t size = 0;
  bool changed = false;   // bytes that the file had before have changed
  bool complete = false;  // its writer has closed it

  // Without the two fields that came later if they are false: a request that an older master has logged keeps its
  // digest.
  template <typename Packer>
  void msgpack_pack(Packer& packer) const {
    if (!changed && !complete) return bus::named_fields<Packer>("inode", inode, "size", size).pack(packer);
    bus::named_fields<Packer>("inode", inode, "size", size, "changed", changed, "complete", complete).pack(packer);
  }
  template <typename Later = bus::Unpacker>
  bool unpack_fields(Later& in) {
    return bus::named_fields<Later>("inode", inode, "size", size, "changed", changed, "complete", complete).unpack(in);
  }
};
// Gives the file a chunk at the index. If it has one, nothing changes and the handle stays unused.
struct AllocateChunkOp {
  InodeId inode;
  std::uint32_t index = 0;
  ChunkHandle handle;
  std::vector<ServerId> members;
  ServerId primary;
  GFS_FIELDS(inode, index, handle, members, primary);
};
// Compare-and-swap: fails unless the chunk still has version `from`. The new version is from + 1.
struct ReconfigureOp {
  ChunkHandle handle;
  Version from;
  std::vector<ServerId> members;
  ServerId primary;
  std::vector<ServerId> joining;  // members that do not hold the chunk yet
  bool salvage = false;           // only replicas in doubt are left: they count, for want of better ones
  bus::AckMode ack = bus::AckMode::all;
  std::vector<ServerId> over;  // servers that could still acknowledge alone, and whose sessions are certainly over
  GFS_FIELDS(handle, from, members, primary, joining, salvage, ack, over);
};
// The configuration has been active on all its members. So the chunk is no longer unwritten, no member is joining or in
// doubt, and every member that acknowledged alone before has promised to stop. Logged for every version before any
// client learns where to write in it.
struct ActivateOp {
  ChunkHandle handle;
  Version version;
  GFS_FIELDS(handle, version);
};
// A new server, or new addresses of a known one.
struct AddServerOp {
  ServerId server;
  std::string control, data, rack;
  std::string name = {};
  std::uint32_t level = 0;  // the log has this level from here on (kLevel); 0: as before
  GFS_FIELDS(server, control, data, rack, name, level);
};

// Every member of the version has the seal. conflict if the chunk has another version by now.
struct SealChunkOp {
  ChunkHandle handle;
  Version version;
  std::uint64_t length = 0;
  GFS_FIELDS(handle, version, length);
};
// Applies to future configurations. The existing ones are changed one by one.
struct SetPolicyOp {
  std::string path;
  bus::AckMode ack = bus::AckMode::all;
  GFS_FIELDS(path, ack);
};
// A chunk whose primary accepts nothing more in this version.
struct EndedChunk {
  ChunkHandle handle;
  Version version;
  GFS_FIELDS(handle, version);
};
// Sets the size and drops the chunks after it. Before that, the primary of the chunk with the new end has cut it, in
// `version`, and the primaries of all dropped chunks have ended them. conflict if one of these chunks has been replaced
// or has another version by now (data acknowledged there would be lost), or if the path names another file.
struct TruncateOp {
  std::string path;
  InodeId inode;
  std::uint64_t size = 0;
  ChunkHandle cut;  // 0: the new end is in no chunk
  Version version;
  std::vector<EndedChunk> ended;
  bool partly = false;  // one step of a long truncation: the file gets no longer, and its end lies between two chunks
  GFS_FIELDS(path, inode, size, cut, version, ended, partly);
};
// The client will repeat no request any more: its session is dropped.
struct CloseClientOp {
  ClientId client;
  GFS_FIELDS(client);
};
// The file accepts record appends from now on. Each of its chunks is sealed before it gets a successor.
struct MarkAppendOp {
  InodeId inode;
  GFS_FIELDS(inode);
};

struct RestoreOp {
  InodeId item;  // of the trash
  std::string path;
  bool parents = false;
  GFS_FIELDS(item, path, parents);
};
// Makes items of the trash impossible to restore.
struct ExpireOp {
  std::vector<InodeId> items;
  GFS_FIELDS(items);
};
// Deletes up to `limit` names and chunks of trash items that are due.
struct PurgeOp {
  std::uint32_t limit = 0;
  GFS_FIELDS(limit);
};
struct SetDirectoryPolicyOp {
  std::string path;
  bus::Policy policy;  // kKeep: unchanged
  GFS_FIELDS(path, policy);
};
// Sets the file's replication goal, and that of its chunks [first, first + count). conflict if the path names another
// file.
struct SetReplicasOp {
  std::string path;
  InodeId inode;
  std::uint32_t replicas = 0;
  std::uint32_t first = 0, count = 0;
  GFS_FIELDS(path, inode, replicas, first, count);
};
// Begins a log epoch: the directory was restored from a copy, or its log was cut, and an operator adopted it
// (master/state/epoch.h).
struct BeginEpochOp {
  std::uint64_t epoch = 0;
  GFS_FIELDS(epoch);
};
// Sets a chunk of an older epoch to what servers hold. Compare-and-swap on the version, like a reconfiguration.
// `version` belongs to this epoch.
struct RestoreChunkOp {
  ChunkHandle handle;
  Version from, version;
  Version held;                   // the newest version that was reported, and ...
  std::vector<ServerId> members;  // ... the servers that hold it. Empty: no server holds a newer one; members stay
  ServerId primary;
  GFS_FIELDS(handle, from, version, held, members, primary);
};

// Copies a tree, sharing its chunks: to a path, or, with `named`, to a read-only snapshot. `frozen`: the digest that
// MasterState::tree_chunks() returned when all chunks had been frozen; conflict if the digest differs by now. Unwritten
// chunks are left out.
struct SnapshotOp {
  std::string source, target;
  bool named = false;
  std::uint64_t frozen = 0;
  GFS_FIELDS(source, target, named, frozen);
};
struct RemoveSnapshotOp {
  std::string name;
  GFS_FIELDS(name);
};
// Reserves the handle for a copy that servers are about to make.
struct ReserveHandleOp {
  ChunkHandle handle;
  GFS_FIELDS(handle);
};
// Gives the file its own copy of a chunk that it shared, in version 1 on these members. conflict if the file no longer
// has that chunk there, or if the chunk stopped being shared since it was copied: `frozen` differs then.
struct ReplaceChunkOp {
  InodeId inode;
  std::uint32_t index = 0;
  ChunkHandle shared;
  Version frozen;
  ChunkHandle handle;
  std::vector<ServerId> members;
  ServerId primary;
  GFS_FIELDS(inode, index, shared, frozen, handle, members, primary);
};
// Makes the file the chunk's owner if it is the last one that has it. Otherwise nothing happens.
struct ClaimChunkOp {
  InodeId inode;
  std::uint32_t index = 0;
  GFS_FIELDS(inode, index);
};

// An operator's mark on a server (bus::MarkServer). `until`: the end of maint, by the master's clock.
struct MarkServerOp {
  ServerId server;
  bus::ServerMark mark = bus::ServerMark::none;
  WallMs until = 0;
  ServerId successor;
  GFS_FIELDS(server, mark, until, successor);
};
// For a server that will not come back: nobody waits for it any more, and its chunks go on without it.
struct ForgetServerOp {
  ServerId server;
  GFS_FIELDS(server);
};
// As in bus::SetRepair.
struct SetRepairOp {
  std::int64_t paused = 0, per_server = 0, per_cluster = 0, balance = bus::SetRepair::kKeep;
  GFS_FIELDS(paused, per_server, per_cluster, balance);
};

// Sets the named position of an event consumer. `advance`: only forwards, and only if the cursor exists.
struct SetCursorOp {
  std::string name;
  bus::EventPosition at;
  bool advance = false;
  GFS_FIELDS(name, at, advance);
};
struct RemoveCursorOp {
  std::string name;
  GFS_FIELDS(name);
};
// Records whether the master considers a server alive, so that event subscribers learn of it. Decides nothing else.
enum class Presence : std::uint8_t { heard = 1, lost = 2, left = 3 };
struct NoteServerOp {
  ServerId server;
  Presence presence = Presence::heard;
  GFS_FIELDS(server, presence);
};

// A member of a consumer group has finished some ranges of records or parts of them, and takes one until `until`
// (consumer_groups.h).
struct TakeRecordsOp {
  InodeId inode;
  std::string group;
  ClientId member;
  std::vector<std::uint64_t> done;
  bus::RecordRange range;
  WallMs until = 0;
  std::uint64_t generation = 0;  // known to the member
  std::vector<bus::SettledRecords> settled;
  std::uint32_t tries = 0;  // of the range; 0: as before

  // Without the fields that came later if they are empty: a request that an older master has logged keeps its digest.
  template <typename Packer>
  void msgpack_pack(Packer& packer) const {
    if (settled.empty() && tries == 0) {
      return bus::named_fields<Packer>("inode", inode, "group", group, "member", member, "done", done, "range", range,
                                       "until", until, "generation", generation)
          .pack(packer);
    }
    bus::named_fields<Packer>("inode", inode, "group", group, "member", member, "done", done, "range", range, "until",
                              until, "generation", generation, "settled", settled, "tries", tries)
        .pack(packer);
  }
  template <typename Later = bus::Unpacker>
  bool unpack_fields(Later& in) {
    return bus::named_fields<Later>("inode", inode, "group", group, "member", member, "done", done, "range", range,
                                    "until", until, "generation", generation, "settled", settled, "tries", tries)
        .unpack(in);
  }
};
struct RemoveGroupOp {
  InodeId inode;
  std::string group;
  GFS_FIELDS(inode, group);
};

// How far a server's disk has come, as the master heard it (bus::DiskProgress). Decides nothing: a disk that has less at
// a later registration was put back from an older image.
struct SeenDisk {
  DiskId disk;
  std::uint64_t generation = 0;
  std::uint64_t written = 0, synced = 0;
  GFS_FIELDS(disk, generation, written, synced);
  bool operator==(const SeenDisk&) const = default;
};
struct NoteDisksOp {
  ServerId server;
  std::vector<SeenDisk> disks;  // others of the server stay as they are
  GFS_FIELDS(server, disks);
};

// Begins a file without a name (bus::BeginFile). The fields are those of CreateFileOp.
struct BeginFileOp {
  std::string path;
  std::uint32_t replicas = 0;
  bool unasked = false;
  GFS_FIELDS(path, replicas, unasked);
};
// Gives it its name. `keep`: of what it replaces, as in RemoveOp.
struct FinishFileOp {
  InodeId inode;
  std::string path;
  std::uint64_t size = 0;
  bool replace = false;
  WallMs keep = 0;
  bus::Attributes attributes;
  GFS_FIELDS(inode, path, size, replace, keep, attributes);
};
struct DropFileOp {
  InodeId inode;
  GFS_FIELDS(inode);
};
// `link`: where it points. `keep` as above.
struct MakeLinkOp {
  std::string path, link;
  bool replace = false;
  WallMs keep = 0;
  bus::Attributes attributes;
  GFS_FIELDS(path, link, replace, keep, attributes);
};
struct SetAttributesOp {
  std::string path;
  bus::Attributes attributes;
  GFS_FIELDS(path, attributes);
};

// Names files of a pack: each gets its part of the pack's chunk (bus::FinishPack). conflict unless the chunk is frozen in
// that version. `keep`: of what they replace, as in RemoveOp.
struct FinishPackOp {
  InodeId inode;
  ChunkHandle handle;
  Version frozen;
  std::vector<bus::FinishPack::File> files;
  WallMs keep = 0;
  std::uint32_t replicas = 0;  // the cluster's default, for directories without a rule
  GFS_FIELDS(inode, handle, frozen, files, keep, replicas);
};

// For how long the appended files below a path, or the one there, are kept (Retention). `inherit`: removes the rule.
struct SetRetentionOp {
  std::string path;
  WallMs age = 0;
  std::uint64_t bytes = 0;
  bool inherit = false;
  GFS_FIELDS(path, age, bytes, inherit);
};
// An appended file lets go of its chunks before `first`, if that is more than before. `sealed`: as many chunks take no
// more appends now; 0: not looked at. conflict: one of the chunks to go is not sealed, or no sealed one would follow.
struct LetGoOp {
  InodeId inode;
  std::uint32_t first = 0;
  std::uint32_t sealed = 0;
  GFS_FIELDS(inode, first, sealed);
};
// Sets the masters of the group (bus::MasterInfo). Voters come and go one at a time.
struct SetMastersOp {
  std::vector<bus::MasterInfo> masters;
  GFS_FIELDS(masters);
};

// Raises the log's level: from here on older programs cannot read it.
struct SetLevelOp {
  std::uint32_t level = 0;
  GFS_FIELDS(level);
};

// Notes that an operator was told of a health code, or has muted it. Both are the master's time; 0: not any more.
struct NoteAlertOp {
  std::string code;
  WallMs told = -1, muted_until = -1;  // -1: as before
  GFS_FIELDS(code, told, muted_until);
};

struct OpHeader {
  RequestId request;         // the client request that this op executes; nil: an op of the master itself
  std::uint32_t digest = 0;  // of the request's content: a repeat must have the same
  WallMs time = 0;           // the master's (MasterState::time_at)
  std::int64_t ahead = 0;    // of the wall clock: the time that people read is `time` + `ahead`
  std::string by = {};       // the name of the key that asked for it; empty: a master, or a cluster without keys

  // Without the field that came later if it is empty.
  template <typename Packer>
  void msgpack_pack(Packer& packer) const {
    if (by.empty())
      return bus::named_fields<Packer>("request", request, "digest", digest, "time", time, "ahead", ahead).pack(packer);
    bus::named_fields<Packer>("request", request, "digest", digest, "time", time, "ahead", ahead, "by", by)
        .pack(packer);
  }
  template <typename Later = bus::Unpacker>
  bool unpack_fields(Later& in) {
    return bus::named_fields<Later>("request", request, "digest", digest, "time", time, "ahead", ahead, "by", by)
        .unpack(in);
  }
};

// The position in the variant is the kind byte in the log: append, never reorder.
using OpBody =
    std::variant<CreateFileOp, MakeDirectoryOp, RenameOp, RemoveOp, SetSizeOp, AllocateChunkOp, ReconfigureOp,
                 ActivateOp, AddServerOp, SealChunkOp, SetPolicyOp, TruncateOp, CloseClientOp, MarkAppendOp, RestoreOp,
                 ExpireOp, PurgeOp, SetDirectoryPolicyOp, SetReplicasOp, BeginEpochOp, RestoreChunkOp, SnapshotOp,
                 RemoveSnapshotOp, ReserveHandleOp, ReplaceChunkOp, ClaimChunkOp, MarkServerOp, ForgetServerOp,
                 SetRepairOp, SetCursorOp, RemoveCursorOp, NoteServerOp, TakeRecordsOp, RemoveGroupOp, NoteDisksOp,
                 BeginFileOp, FinishFileOp, DropFileOp, MakeLinkOp, SetAttributesOp, FinishPackOp, SetRetentionOp,
                 LetGoOp, SetMastersOp, ChangeKeysOp, ChangeLimitedKeysOp, SetLevelOp, NoteAlertOp>;

struct Op {
  OpHeader header;
  OpBody body;
};

// The level of a log says how new a program must be to read it and its checkpoints. After an update a master writes only
// what the log's level has, so that the program before can go on with it. `upgrade finalize` ends that.
inline constexpr std::uint32_t kLevel = 4;
constexpr std::uint32_t level_of(const OpBody& body) {
  const auto* records = std::get_if<TakeRecordsOp>(&body);
  const bool jobs = records != nullptr && (!records->settled.empty() || records->tries > 1);
  return body.index() <= 33 && !jobs ? 1 : body.index() <= 45 ? 2 : body.index() <= 46 ? 3 : 4;
}

// Never 0.
std::uint32_t digest_of(const OpBody& body);
// Returns {kind u8, header size u16, header, body}; header and body are msgpack maps. Sets the digest if it is 0.
std::string encode_op(Op& op);
// malformed for bytes that encode_op() does not produce.
Result<Op> decode_op(const Bytes& bytes);

// "create", "reconfigure", ...
std::string_view name_of_op(std::size_t kind);
inline std::string_view name_of(const OpBody& body) { return name_of_op(body.index()); }
// The op's body as it is in the log: a msgpack map. The bytes must be valid for decode_op().
Bytes body_bytes(const Bytes& bytes);

}  // namespace gfs::master

MSGPACK_ADD_ENUM(gfs::master::Presence)
