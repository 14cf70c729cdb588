// Ops on packs of small files (op_traits.h).
#pragma once

#include "bus/messages/client/pack.h"
#include "master/state/op_traits.h"

namespace gfs::master {

// Names files of a pack: each gets its part of the pack's chunk (bus::FinishPack). conflict unless the chunk is frozen in
// that version. `keep`: of what they replace, as in RemoveOp.
struct FinishPackOp {
  static constexpr OpTraits traits{"finish_pack", 2};
  InodeId inode;
  ChunkHandle handle;
  Version frozen;
  std::vector<bus::FinishPack::File> files;
  WallMs keep = 0;
  std::uint32_t replicas = 0;  // the cluster's default, for directories without a rule
  GFS_FIELDS(inode, handle, frozen, files, keep, replicas);
};
Decision apply_op(StateUpdate& update, const FinishPackOp& op);
void remember(EventBuilder& events, const FinishPackOp& op);
void report(EventBuilder& events, const FinishPackOp& op, const Decision& decision);

}  // namespace gfs::master
