// Ops on retention, which deletes the oldest chunks of appended files (op_traits.h).
#pragma once

#include "master/state/op_traits.h"

namespace gfs::master {

// For how long the appended files below a path, or the one there, are kept (Retention). `inherit`: removes the rule.
struct SetRetentionOp {
  static constexpr OpTraits traits{"set_retention"};
  std::string path;
  WallMs age = 0;
  std::uint64_t bytes = 0;
  bool inherit = false;
  GFS_FIELDS(path, age, bytes, inherit);
};
Result<> precheck(const MasterState& state, const SetRetentionOp& op);
Decision apply_op(StateUpdate& update, const SetRetentionOp& op);
void report(EventBuilder& events, const SetRetentionOp& op, const Decision& decision);

// Deletes the chunks of an appended file before `first`, unless they are gone already. `sealed`: as many chunks take no
// more appends now; 0: not looked at. conflict: one of the chunks to go is not sealed, or no sealed one would follow.
struct TrimHeadOp {
  static constexpr OpTraits traits{"let_go"};
  InodeId inode;
  std::uint32_t first = 0;
  std::uint32_t sealed = 0;
  GFS_FIELDS(inode, first, sealed);
};
Decision apply_op(StateUpdate& update, const TrimHeadOp& op);
void remember(EventBuilder& events, const TrimHeadOp& op);
void report(EventBuilder& events, const TrimHeadOp& op, const Decision& decision);

}  // namespace gfs::master
