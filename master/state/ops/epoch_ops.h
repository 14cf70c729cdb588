// Ops on the start of a log epoch, and the chunks of older epochs (op_traits.h).
#pragma once

#include "master/state/op_traits.h"

namespace gfs::master {

// Begins a log epoch: the directory was restored from a copy, or its log was cut, and an operator adopted it
// (master/state/epoch.h).
struct BeginEpochOp {
  static constexpr OpTraits traits{"begin_epoch"};
  std::uint64_t epoch = 0;
  GFS_FIELDS(epoch);
};
Result<> precheck(const MasterState& state, const BeginEpochOp& op);
Decision apply_op(StateUpdate& update, const BeginEpochOp& op);
void report(EventBuilder& events, const BeginEpochOp& op, const Decision& decision);

// Sets a chunk of an older epoch to what servers hold. Compare-and-swap on the version, like a reconfiguration.
// `version` belongs to this epoch.
struct RestoreChunkOp {
  static constexpr OpTraits traits{"restore_chunk"};
  ChunkHandle handle;
  Version from, version;
  Version held;                   // the newest version that was reported, and ...
  std::vector<ServerId> members;  // ... the servers that hold it. Empty: no server holds a newer one; members stay
  ServerId primary;
  GFS_FIELDS(handle, from, version, held, members, primary);
};
Decision apply_op(StateUpdate& update, const RestoreChunkOp& op);
void report(EventBuilder& events, const RestoreChunkOp& op, const Decision& decision);

// Gives a file the chunk that replaced its chunk `from` in the part of the log that was lost. conflict: the file does not
// have `from` at that index, or the table has `handle`.
struct AdoptChunkOp {
  static constexpr OpTraits traits{"adopt_chunk"};
  InodeId inode;
  std::uint32_t index = 0;
  ChunkHandle from, handle;
  Version held;                   // the newest version that was reported, and ...
  std::vector<ServerId> members;  // ... the servers that hold it
  GFS_FIELDS(inode, index, from, handle, held, members);
};
Decision apply_op(StateUpdate& update, const AdoptChunkOp& op);

// All servers have reported in this epoch, and every chunk of which they held a newer version has been restored.
struct ConfirmEpochOp {
  static constexpr OpTraits traits{"confirm_epoch"};
  std::uint64_t epoch = 0;
  GFS_FIELDS(epoch);
};
Decision apply_op(StateUpdate& update, const ConfirmEpochOp& op);

// The restored master has searched the chunkservers, and has logged the sizes of the files that grew after the cut.
struct SettleRestoreOp {
  static constexpr OpTraits traits{"settle_restore"};
  std::uint64_t epoch = 0;
  GFS_FIELDS(epoch);
};
Decision apply_op(StateUpdate& update, const SettleRestoreOp& op);

// The restored master knows that a file may have wrong contents, and cannot repair it. Health names the file.
struct DoubtFileOp {
  static constexpr OpTraits traits{"doubt_file"};
  InodeId inode;
  bool lost_journal = false;  // otherwise a part of the file is outdated
  GFS_FIELDS(inode, lost_journal);
};
Decision apply_op(StateUpdate& update, const DoubtFileOp& op);

// A chunk remembers an append that is later than the append clock (restore_point.h).
struct AdvanceAppendsOp {
  static constexpr OpTraits traits{"advance_appends"};
  WallMs to = 0;
  GFS_FIELDS(to);
};
Decision apply_op(StateUpdate& update, const AdvanceAppendsOp& op);

}  // namespace gfs::master
