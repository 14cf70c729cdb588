#include "master/state/consensus/member_ops.h"

#include <algorithm>

#include "master/state/state_update.h"

namespace gfs::master {

Decision apply_op(StateUpdate& update, const SetMastersOp& op) {
  for (const bus::MasterInfo& one : update.tables.masters) {
    if (std::ranges::find(op.masters, one.id, &bus::MasterInfo::id) == op.masters.end())
      update.tables.keys.forget(hex(one.id), update.state.index());
  }
  update.tables.masters = op.masters;
  std::ranges::sort(update.tables.masters, {}, &bus::MasterInfo::id);
  return {};
}

}  // namespace gfs::master
