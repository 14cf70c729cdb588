// Ops for the writers and readers of whole versions (op_traits.h), and the rule for "being written".
#pragma once

#include "bus/messages/client/inode.h"
#include "bus/messages/client/mount.h"
#include "master/state/op_traits.h"

namespace gfs::master {

bus::WriteState write_state(const MasterState& state, InodeId file, WallMs now);

struct ClaimFileOp {
  static constexpr OpTraits traits{"claim_file", kLevelOfVersions};
  bus::ClaimFile request;
  GFS_FIELDS(request);
};
Decision apply_op(StateUpdate& update, const ClaimFileOp& op);

// Ends at most `limit` claims whose time is over.
struct LapseClaimsOp {
  static constexpr OpTraits traits{"lapse_claims", kLevelOfVersions};
  std::uint32_t limit = 4096;
  GFS_FIELDS(limit);
};
Decision apply_op(StateUpdate& update, const LapseClaimsOp& op);

// Postpones the deletion of removed files that are being read.
struct KeepReadFilesOp {
  static constexpr OpTraits traits{"keep_read_files", kLevelOfVersions};
  std::vector<InodeId> files;
  GFS_FIELDS(files);
};
Decision apply_op(StateUpdate& update, const KeepReadFilesOp& op);

}  // namespace gfs::master
