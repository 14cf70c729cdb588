// Ops for the writers and readers of whole versions (op_traits.h), and the rules for "being written" and for
// claims that their writers do not end.
#pragma once

#include "bus/messages/client/inode.h"
#include "bus/messages/client/mount.h"
#include "master/state/op_traits.h"

namespace gfs::master {

bus::WriteState write_state(const MasterState& state, InodeId file, WallMs now);

struct ClaimFileOp {
  static constexpr OpTraits traits{"claim_file"};
  bus::ClaimFile request;
  GFS_FIELDS(request);
};
Decision apply_op(StateUpdate& update, const ClaimFileOp& op);

// Logs a change of each file that the mount may have overwritten. It needs new claims before it overwrites them again.
void revoke_claims(StateUpdate& update, std::uint64_t mount);
// Does the same for all claims of a restored state, whose changes RestoredOverwrites logs as those of the lost log.
void revoke_restored_claims(StateUpdate& update);

// Ends at most `limit` claims that have expired.
struct LapseClaimsOp {
  static constexpr OpTraits traits{"lapse_claims"};
  std::uint32_t limit = 1024;
  GFS_FIELDS(limit);
};
Decision apply_op(StateUpdate& update, const LapseClaimsOp& op);

// Postpones the deletion of removed files that are being read.
struct KeepReadFilesOp {
  static constexpr OpTraits traits{"keep_read_files"};
  std::vector<InodeId> files;
  GFS_FIELDS(files);
};
Decision apply_op(StateUpdate& update, const KeepReadFilesOp& op);

}  // namespace gfs::master
