// Ops on the trash (op_traits.h).
#pragma once

#include "master/state/op_traits.h"

namespace gfs::master {

struct RestoreOp {
  static constexpr OpTraits traits{"restore"};
  InodeId item;  // of the trash
  std::string path;
  bool parents = false;
  bool puts_back = false;                   // as in bus::RestoreTrash; from log level 8 on
  std::vector<std::string> displaces = {};  // as in bus::RestoreTrash
  WallMs keep = 0;                          // of those, as in RemoveOp
  std::size_t unused_fields() const { return !displaces.empty() ? 0 : puts_back ? 2 : 3; }
  GFS_FIELDS(item, path, parents, puts_back, displaces, keep);
};
Decision apply_op(StateUpdate& update, const RestoreOp& op);
void remember(EventBuilder& events, const RestoreOp& op);
void report(EventBuilder& events, const RestoreOp& op, const Decision& decision);

// Makes items of the trash impossible to restore.
struct ExpireOp {
  static constexpr OpTraits traits{"expire"};
  std::vector<InodeId> items;
  // If this is not 0, the master needs the space. Items that were removed before then count as losses, except for turnover.
  WallMs needed_since = 0;
  std::size_t unused_fields() const { return needed_since == 0 ? 1 : 0; }
  GFS_FIELDS(items, needed_since);
};
Decision apply_op(StateUpdate& update, const ExpireOp& op);
void remember(EventBuilder& events, const ExpireOp& op);
void report(EventBuilder& events, const ExpireOp& op, const Decision& decision);

// Deletes up to `limit` names and chunks of trash items that are due.
struct PurgeOp {
  static constexpr OpTraits traits{"purge"};
  std::uint32_t limit = 0;
  GFS_FIELDS(limit);
};
Decision apply_op(StateUpdate& update, const PurgeOp& op);

}  // namespace gfs::master
