// The op that gives an existing file chunks of another one (op_traits.h).
#pragma once

#include "master/state/op_traits.h"

namespace gfs::master {

// See bus::ShareChunks; `inode` is the target. `Decision::handle` is the last chunk that it gets, and `files` the index
// of that chunk.
struct ShareChunksOp {
  static constexpr OpTraits traits{"share_chunks"};
  InodeId source, inode;
  std::uint64_t offset = 0, size = 0;
  bus::LockHolder holder = {};
  bool is_frozen = false;    // without it the op only records its refusal
  std::uint64_t frozen = 0;  // TreeChunks::digest of the source
  GFS_FIELDS(source, inode, offset, size, holder, is_frozen, frozen);
};
// Everything but the freeze. This is no precheck(), because a refusal must also hold for a late copy of the request.
Result<> check_sharing(const MasterState& state, const ShareChunksOp& op);
Decision apply_op(StateUpdate& update, const ShareChunksOp& op);

}  // namespace gfs::master
