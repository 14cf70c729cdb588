// Ops on packs of small files (op_traits.h).
#pragma once

#include "bus/messages/client/pack.h"
#include "master/state/chunks/chunk.h"
#include "master/state/op_traits.h"
#include "master/state/ops/snapshot_ops.h"

namespace gfs::master {

// Names files of a pack: each gets its part of the pack's chunk (bus::FinishPack). conflict unless the chunk is frozen in
// that version. `keep`: of what they replace, as in RemoveOp.
struct FinishPackOp {
  static constexpr OpTraits traits{"finish_pack"};
  InodeId inode;
  ChunkHandle handle;
  Version frozen;
  std::vector<bus::FinishPack::File> files;
  WallMs keep = 0;
  std::uint32_t replicas = 0;  // the cluster's default, for directories without a rule
  GFS_FIELDS(inode, handle, frozen, files, keep, replicas);
};
Decision apply_op(StateUpdate& update, const FinishPackOp& op);

// Creates a file from a part of an open pack (bus::StoreFile). sealed if the pack does not exist; the leader passes no
// pack if the file may not use it. `keep` and `replicas`: as in FinishPackOp.
struct StoreFileOp {
  static constexpr OpTraits traits{"store_file"};
  std::string path;
  bool replace = false;
  bus::Attributes attributes;
  InodeId inode;  // an unfinished file without chunks; 0: a new file
  InodeId pack;
  std::uint64_t offset = 0, size = 0;
  WallMs keep = 0;
  std::uint32_t replicas = 0;
  GFS_FIELDS(path, replace, attributes, inode, pack, offset, size, keep, replicas);
};
Decision apply_op(StateUpdate& update, const StoreFileOp& op);

// The chunk of a pack in which a file may get this part. `path` is for the error: invalid_argument, sealed.
Result<ChunkHandle> find_open_pack(const MasterState& state, InodeId pack, ChunkPart part, std::string_view path);
// Gives a file without chunks a part of a pack.
void give_part(StateUpdate& update, InodeId file, ChunkHandle pack, ChunkPart part);

// Moves a file out of its pack, as ReplaceChunkOp does, together with its copies in snapshots. They share the new chunk,
// so they still compare as equal. A sharer that no longer has the same part of the pack is ignored.
struct MovePackedOp {
  static constexpr OpTraits traits{"move_packed"};
  ReplaceChunkOp first;
  std::vector<InodeId> sharers;
  GFS_FIELDS(first, sharers);
};
Decision apply_op(StateUpdate& update, const MovePackedOp& op);
void report(EventBuilder& events, const MovePackedOp& op, const Decision& decision);

// Moves files into a new pack, whose chunk the members have copied from parts of the old one. `copy` is as in
// ReplaceChunkOp, without a file. A file that no longer has its part is ignored; conflict if that leaves none.
struct RepackOp {
  static constexpr OpTraits traits{"repack"};
  struct Part {
    std::uint64_t offset = 0, size = 0;  // in the old pack
    std::vector<InodeId> files;          // a file and its copies in snapshots
    GFS_FIELDS(offset, size, files);
  };
  ReplaceChunkOp copy;
  std::string path;         // of the new pack
  std::vector<Part> parts;  // in their order in the new pack
  GFS_FIELDS(copy, path, parts);
};
Decision apply_op(StateUpdate& update, const RepackOp& op);
void report(EventBuilder& events, const RepackOp& op, const Decision& decision);

// Sets the number of replicas of a pack.
struct SetPackGoalOp {
  static constexpr OpTraits traits{"set_pack_goal"};
  InodeId pack;
  std::uint32_t goal = 0;
  GFS_FIELDS(pack, goal);
};
Decision apply_op(StateUpdate& update, const SetPackGoalOp& op);

// Updates the packs and expired snapshots that are kept for backups (pack_holds.h).
struct HoldPacksOp {
  static constexpr OpTraits traits{"hold_packs"};
  bool backup = false;        // a backup begins or ends now
  WallMs release_before = 0;  // packs whose files moved out before this time are no longer needed
  GFS_FIELDS(backup, release_before);
};
Decision apply_op(StateUpdate& update, const HoldPacksOp& op);

}  // namespace gfs::master
