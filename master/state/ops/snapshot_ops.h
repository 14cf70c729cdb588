// Ops on copies of trees that share chunks, and the end of sharing (op_traits.h).
#pragma once

#include "master/state/chunks/chunk.h"
#include "master/state/op_traits.h"

namespace gfs::master {

// Copies a tree, sharing its chunks: to a path, or, with `named`, to a read-only snapshot. `frozen`: the digest that
// tree_chunks() returned when all chunks had been frozen; conflict if the digest differs by now. Unwritten
// chunks are left out.
struct SnapshotOp {
  static constexpr OpTraits traits{"snapshot"};
  std::string source, target;
  bool named = false;
  std::uint64_t frozen = 0;
  std::vector<std::string> only = {};  // as in bus::CreateSnapshot; from log level 7 on

  // Without the field that came later if it is empty: a request that an older master has logged keeps its digest.
  template <typename Packer>
  void msgpack_pack(Packer& packer) const {
    if (only.empty())
      return bus::named_fields<Packer>("source", source, "target", target, "named", named, "frozen", frozen)
          .pack(packer);
    bus::named_fields<Packer>("source", source, "target", target, "named", named, "frozen", frozen, "only", only)
        .pack(packer);
  }
  template <typename Later = bus::Unpacker>
  bool unpack_fields(Later& in) {
    return bus::named_fields<Later>("source", source, "target", target, "named", named, "frozen", frozen, "only", only)
        .unpack(in);
  }
};
Result<> precheck(const MasterState& state, const SnapshotOp& op);
Decision apply_op(StateUpdate& update, const SnapshotOp& op);
void report(EventBuilder& events, const SnapshotOp& op, const Decision& decision);

struct RemoveSnapshotOp {
  static constexpr OpTraits traits{"remove_snapshot"};
  std::string name;
  bool hold = false;  // a backup needs its chunks (pack_holds.h); from log level 7 on

  bool despite_lock = false;  // its own schedule removes it
  std::size_t unused_fields() const { return despite_lock ? 0 : hold ? 1 : 2; }
  GFS_FIELDS(name, hold, despite_lock);
};
Decision apply_op(StateUpdate& update, const RemoveSnapshotOp& op);
void report(EventBuilder& events, const RemoveSnapshotOp& op, const Decision& decision);

// Reserves the handle for a copy that servers are about to make.
struct ReserveHandleOp {
  static constexpr OpTraits traits{"reserve_handle"};
  ChunkHandle handle;
  GFS_FIELDS(handle);
};
Decision apply_op(StateUpdate& update, const ReserveHandleOp& op);

// Gives the file its own copy of a chunk that it shared, in version 1 on these members. conflict if the file no longer
// has that chunk there, or if the chunk stopped being shared since it was copied: `frozen` differs then.
struct ReplaceChunkOp {
  static constexpr OpTraits traits{"replace_chunk"};
  InodeId inode;
  std::uint32_t index = 0;
  ChunkHandle shared;
  Version frozen;
  ChunkHandle handle;
  std::vector<ServerId> members;
  ServerId primary;
  GFS_FIELDS(inode, index, shared, frozen, handle, members, primary);
};
Configuration configuration_of_copy(const ReplaceChunkOp& op, bus::AckMode ack);
Decision apply_op(StateUpdate& update, const ReplaceChunkOp& op);
void report(EventBuilder& events, const ReplaceChunkOp& op, const Decision& decision);

// Makes the file the chunk's owner and ends its pin, if no other file has it. Otherwise nothing happens. A file that
// awaits a pending copy is copied first, so its chunk is shared afterwards.
struct OwnChunkOp {
  static constexpr OpTraits traits{"claim_chunk"};
  InodeId inode;
  std::uint32_t index = 0;
  GFS_FIELDS(inode, index);
};
Decision apply_op(StateUpdate& update, const OwnChunkOp& op);

}  // namespace gfs::master
