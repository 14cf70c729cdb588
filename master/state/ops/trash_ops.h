// Ops on the trash (op_traits.h).
#pragma once

#include "master/state/op_traits.h"

namespace gfs::master {

struct RestoreOp {
  static constexpr OpTraits traits{"restore", 1};
  InodeId item;  // of the trash
  std::string path;
  bool parents = false;
  GFS_FIELDS(item, path, parents);
};
Decision apply_op(StateUpdate& update, const RestoreOp& op);
void remember(EventBuilder& events, const RestoreOp& op);
void report(EventBuilder& events, const RestoreOp& op, const Decision& decision);

// Makes items of the trash impossible to restore.
struct ExpireOp {
  static constexpr OpTraits traits{"expire", 1};
  std::vector<InodeId> items;
  GFS_FIELDS(items);
};
Decision apply_op(StateUpdate& update, const ExpireOp& op);

// Deletes up to `limit` names and chunks of trash items that are due.
struct PurgeOp {
  static constexpr OpTraits traits{"purge", 1};
  std::uint32_t limit = 0;
  GFS_FIELDS(limit);
};
Decision apply_op(StateUpdate& update, const PurgeOp& op);

}  // namespace gfs::master
