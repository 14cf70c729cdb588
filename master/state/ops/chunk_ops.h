// Ops on the configuration of a chunk (op_traits.h).
#pragma once

#include "master/state/op_traits.h"

namespace gfs::master {

// Servers may hold empty chunks with this many handles beyond the last logged one.
inline constexpr std::uint64_t kHandlesAhead = 4;

// Gives the file a chunk at the index. If it has one, nothing changes and the handle stays unused.
struct AllocateChunkOp {
  static constexpr OpTraits traits{"allocate_chunk"};
  InodeId inode;
  std::uint32_t index = 0;
  ChunkHandle handle;
  std::vector<ServerId> members;
  ServerId primary;
  bool unordered = false;  // a higher handle of the same leader may have overtaken this one
  bool active = false;     // the members have adopted the first version, so this op includes its ActivateOp
  std::size_t unused_fields() const { return unordered || active ? 0 : 2; }
  GFS_FIELDS(inode, index, handle, members, primary, unordered, active);
};
Decision apply_op(StateUpdate& update, const AllocateChunkOp& op);
void remember(EventBuilder& events, const AllocateChunkOp& op);
void report(EventBuilder& events, const AllocateChunkOp& op, const Decision& decision);

// Compare-and-swap: fails unless the chunk still has version `from`. The new version is from + 1.
struct ReconfigureOp {
  static constexpr OpTraits traits{"reconfigure"};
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
Decision apply_op(StateUpdate& update, const ReconfigureOp& op);
void remember(EventBuilder& events, const ReconfigureOp& op);
void report(EventBuilder& events, const ReconfigureOp& op, const Decision& decision);

// The configuration has been active on all its members. So the chunk is no longer unwritten, no member is joining or in
// doubt, and every member that acknowledged alone before has promised to stop. Logged for every version before any
// client learns where to write in it.
struct ActivateOp {
  static constexpr OpTraits traits{"activate"};
  ChunkHandle handle;
  Version version;
  GFS_FIELDS(handle, version);
};
Decision apply_op(StateUpdate& update, const ActivateOp& op);
void remember(EventBuilder& events, const ActivateOp& op);
void report(EventBuilder& events, const ActivateOp& op, const Decision& decision);

// Every member of the version has the seal. conflict if the chunk has another version by now.
struct SealChunkOp {
  static constexpr OpTraits traits{"seal"};
  ChunkHandle handle;
  Version version;
  std::uint64_t length = 0;
  GFS_FIELDS(handle, version, length);
};
Decision apply_op(StateUpdate& update, const SealChunkOp& op);
void remember(EventBuilder& events, const SealChunkOp& op);
void report(EventBuilder& events, const SealChunkOp& op, const Decision& decision);

}  // namespace gfs::master
